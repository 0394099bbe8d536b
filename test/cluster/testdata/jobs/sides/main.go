// Package main is a job whose tasks read several other datasets completely, or a sample of them.
package main

import (
	"flag"
	"fmt"
	"iter"
	"slices"
	"strings"

	"fletch/engine"
	"fletch/format/textio"
	"fletch/local"
)

// Job writes three outputs: each word with the most frequent word that does not come after it; the words in descending order; and the words
// that are or begin with a word of at most 11 letters, with its count. It also writes the most frequent words with their counts, twice,
// and the places in lines at which the most frequent one occurs.
func Job(args []string) (*engine.Job, error) {
	flags := flag.NewFlagSet("sides", flag.ContinueOnError)
	input := flags.String("input", "", "text files")
	output := flags.String("output", "", "directory for the ranks; NAME-sorted, NAME-joined, NAME-found and NAME-places get the others")
	gate := flags.String("hot", "", "run hotJob instead, with this gate")
	if err := flags.Parse(args); err != nil {
		return nil, err
	}
	if *gate != "" {
		return hotJob(*input, *output, *gate), nil
	}
	job := engine.NewJob("sides")
	lines := textio.Read(job, *input)
	words := engine.FlatMap(lines, func(line string) iter.Seq[string] { return strings.FieldsSeq(line) })
	counts := engine.Count(words)
	top := engine.TopN(counts, 20,
		engine.Desc(func(kv engine.KV[string, int64]) int64 { return kv.Value }),
		engine.Asc(func(kv engine.KV[string, int64]) string { return kv.Key }))
	// The words are stored for this until the most frequent ones are known.
	ranked := engine.Broadcast(words, top, func(word string, top []engine.KV[string, int64]) iter.Seq[string] {
		return func(yield func(string) bool) {
			for rank, kv := range top {
				if kv.Key <= word {
					yield(fmt.Sprint(rank, " ", kv.Key, " ", word))
					return
				}
			}
		}
	})
	textio.Write(engine.Distinct(ranked), *output)
	textio.Write(engine.SortBy(words, engine.Desc(func(word string) string { return word })), *output+"-sorted")
	short := engine.Map(engine.Distinct(words), func(word string) engine.KV[string, string] {
		return engine.Pair(word[:min(11, len(word))], word)
	})
	textio.Write(engine.JoinOn(short, counts, sameKey, func(word engine.KV[string, string], count counted) string {
		return fmt.Sprint(word.Key, " ", word.Value, " ", count.Value)
	}), *output+"-joined")
	// The most frequent words are few, so the others are not moved for this.
	all := engine.KeyBy(engine.FlatMap(textio.Read(job, *input), strings.FieldsSeq), func(word string) string { return word })
	found := engine.JoinOn(all, top, sameKey, func(_ engine.KV[string, string], count counted) counted { return count })
	textio.Write(engine.Map(engine.Count(found), func(kv engine.KV[counted, int64]) string {
		return fmt.Sprint(kv.Key.Key, " ", kv.Key.Value, " ", kv.Value)
	}), *output+"-found")
	// The lines are read again for this, because no function precedes it.
	firstOfTop := func(line string, top []engine.KV[string, int64]) iter.Seq[string] {
		return slices.Values([]string{fmt.Sprint(strings.Index(line, top[0].Key))})
	}
	textio.Write(engine.Distinct(engine.Broadcast(lines, top, firstOfTop)), *output+"-places")
	return job, nil
}

type counted = engine.KV[string, int64]

// sameKey is the condition of a join of KVs.
func sameKey[V, W any](l *engine.KV[string, V], r *engine.KV[string, W]) engine.Match {
	return engine.Equal(&l.Key, &r.Key)
}

func main() { local.Main(Job) }
