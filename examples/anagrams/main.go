// Package main finds the words of a text that are anagrams of each other.
package main

import (
	"flag"
	"iter"
	"slices"
	"strings"

	"fletch/engine"
	"fletch/format/textio"
	"fletch/local"
)

// mapper emits each word of a line, with its sorted letters as the key.
func mapper(_ *engine.Task, line string, emit func(engine.KV[string, string])) error {
	for word := range strings.FieldsSeq(strings.ToLower(line)) {
		emit(engine.Pair(string(slices.Sorted(slices.Values([]rune(word)))), word))
	}
	return nil
}

// reducer gets all words with the same letters.
func reducer(t *engine.Task, _ string, words iter.Seq[string], emit func(string)) error {
	if different := slices.Compact(slices.Sorted(words)); len(different) > 1 {
		t.Add("anagrams", 1)
		emit(strings.Join(different, " "))
	}
	return nil
}

func anagrams(lines engine.Dataset[string]) engine.Dataset[string] {
	return engine.ProcessGroups(engine.Process(lines, mapper), reducer)
}

// Job declares the work.
func Job(args []string) (*engine.Job, error) {
	flags := flag.NewFlagSet("anagrams", flag.ContinueOnError)
	input := flags.String("input", "", "text files (a path, a directory or a glob)")
	output := flags.String("output", "-", "directory for the result, or - to print it")
	if err := local.Parse(flags, args); err != nil {
		return nil, err
	}
	job := engine.NewJob("anagrams")
	textio.Write(anagrams(textio.Read(job, *input)), *output)
	return job, nil
}

func main() { local.Main(Job) }
