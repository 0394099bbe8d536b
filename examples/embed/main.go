// Package main computes the embeddings of documents with a model in Python.
package main

import (
	"flag"

	"fletch/engine"
	"fletch/format/arrowio"
	"fletch/format/jsonio"
	"fletch/format/parquetio"
	"fletch/local"
)

// Document is a line of the input.
type Document struct {
	ID   string `json:"id"`
	Text string `json:"text"`
}

// Embedded is a row of the output.
type Embedded struct {
	ID        string       `fletch:"id"`
	Text      string       `fletch:"text"`
	Embedding [384]float32 `fletch:"embedding"`
}

// Job sends the text of each document to a pool of Python processes, and writes the documents with their embeddings.
func Job(args []string) (*engine.Job, error) {
	flags := flag.NewFlagSet("embed", flag.ContinueOnError)
	input := flags.String("input", "", "JSON lines with an id and a text (a path, a directory or a glob)")
	output := flags.String("output", "", "directory for the Parquet files")
	model := flags.String("model", "Xenova/all-MiniLM-L6-v2", "a model of the Hugging Face Hub, or a folder with tokenizer.json and onnx/model.onnx")
	python := flags.String("python", "python3", "an interpreter with the packages of requirements.txt")
	script := flags.String("script", "embed.py", "the program that runs the model")
	if err := local.Parse(flags, args); err != nil {
		return nil, err
	}
	job := engine.NewJob("embed")
	pool := arrowio.NewPool[string, [384]float32](job, arrowio.Program{Command: []string{*python, *script, *model}, MemoryBytes: 300 << 20, BatchRows: 16})
	embedded := arrowio.PipeWith(jsonio.Read[Document](job, *input), pool,
		func(d Document) string { return d.Text },
		func(d Document, embedding [384]float32) Embedded { return Embedded{d.ID, d.Text, embedding} })
	parquetio.Write(embedded, *output)
	return job, nil
}

func main() { local.Main(Job) }
