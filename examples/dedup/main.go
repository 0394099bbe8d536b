// Package main prepares text for training a model. It reads the shards of a crawl, rejects poor documents, removes exact and near
// duplicates, and writes the rest to Parquet shards in a random order.
package main

import (
	"errors"
	"flag"
	"strings"
	"unicode/utf8"

	"fletch/engine"
	"fletch/engine/minhash"
	"fletch/format/jsonio"
	"fletch/format/parquetio"
	"fletch/format/sink"
	"fletch/format/warcio"
	"fletch/local"
)

type document struct {
	URL  string `fletch:"url"`
	Text string `fletch:"text"`
}

type rejection struct {
	URL    string `fletch:"url"`
	Reason string `fletch:"reason"`
}

// Job declares the work.
func Job(args []string) (*engine.Job, error) {
	flags := flag.NewFlagSet("dedup", flag.ContinueOnError)
	wet := flags.String("wet", "", "WET files: the text of a crawl, in the WARC format")
	json := flags.String("json", "", "JSON Lines files with the fields url and text")
	output := flags.String("output", "", "directory for the two outputs, kept and rejected")
	seed := flags.Uint64("seed", 1, "selects the order of the documents")
	shardMiB := flags.Int64("shard-mib", 32, "size of a Parquet shard")
	if err := local.Parse(flags, args); err != nil {
		return nil, err
	}
	if *output == "" || *wet == "" && *json == "" {
		return nil, errors.New("give --output, and --wet or --json or both")
	}
	job := engine.NewJob("dedup")
	var inputs []engine.Dataset[document]
	if *wet != "" {
		inputs = append(inputs, engine.Map(warcio.Read(job, *wet, warcio.Types("conversion")), fromWET))
	}
	if *json != "" {
		inputs = append(inputs, jsonio.Read[document](job, *json))
	}
	good, rejected := engine.Process2(engine.Union(inputs[0], inputs[1:]...), filter)
	unique := minhash.Distinct(good, func(d document) string { return d.Text }, minhash.Config{})
	parquetio.WriteWith(engine.Shuffle(unique, *seed), *output+"/kept", sink.FileSize(*shardMiB<<20))
	jsonio.Write(rejected, *output+"/rejected")
	return job, nil
}

func fromWET(r warcio.Record) document {
	return document{URL: strings.ToValidUTF8(r.URL, "\uFFFD"), Text: r.Content}
}

func filter(task *engine.Task, d document, keep func(document), reject func(rejection)) error {
	if reason := flaw(d.Text); reason != "" {
		task.Add("rejected: "+reason, 1)
		reject(rejection{d.URL, reason})
	} else {
		keep(d)
	}
	return nil
}

// flaw says why a text is not worth training on, or returns "". The rules count bytes, because not all languages have spaces.
func flaw(text string) string {
	switch {
	case !utf8.ValidString(text):
		return "encoding"
	case len(text) < 200:
		return "short"
	case strings.Count(text, "{")+strings.Count(text, "<")+strings.Count(text, "|") > len(text)/50:
		return "markup"
	case repeatedBytes(text) > len(text)/3:
		return "repetitive"
	}
	return ""
}

// repeatedBytes returns the size of the lines that repeat an earlier one. It remembers 10,000 lines, because the memory of a function is
// not part of the job's budget.
func repeatedBytes(text string) (n int) {
	seen := map[string]bool{}
	for line := range strings.SplitSeq(text, "\n") {
		if seen[line] {
			n += len(line)
		} else if len(seen) < 10_000 {
			seen[line] = true
		}
	}
	return n
}

func main() { local.Main(Job) }
