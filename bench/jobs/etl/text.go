package main

import (
	"iter"
	"math"
	"slices"
	"strings"

	"fletch/engine"
	"fletch/engine/agg"
)

type document struct {
	ID   int64
	Body string
}

// occurrence is a word and the ID of a document that has it.
type occurrence = engine.KV[string, int64]

func occurrences(d document) iter.Seq[occurrence] {
	return func(yield func(occurrence) bool) {
		for word := range strings.FieldsSeq(d.Body) {
			if !yield(engine.Pair(word, d.ID)) {
				return
			}
		}
	}
}

type score struct {
	Word     string
	Document int64
	Score    float64
}

// tfidf scores each word of each document.
func tfidf(in inputs) engine.Dataset[score] {
	type term struct {
		Word            string
		Document, Count int64
	}
	type spread struct {
		Word      string
		Documents int64
	}
	type weight struct {
		Word string
		IDF  float64
	}
	documents := read[document](in, "documents")
	total := engine.Summarize(documents, func(_ *document, n *int64) agg.Columns { return agg.Columns{agg.Count(n)} })
	terms := engine.Summarize(engine.FlatMap(documents, occurrences), func(o *occurrence, t *term) agg.Columns {
		return agg.Columns{agg.Key(&t.Word, &o.Key), agg.Key(&t.Document, &o.Value), agg.Count(&t.Count)}
	})
	spreads := engine.Summarize(terms, func(t *term, s *spread) agg.Columns {
		return agg.Columns{agg.Key(&s.Word, &t.Word), agg.Count(&s.Documents)}
	})
	weights := engine.MapWith(spreads, total, func(s spread, total int64) weight {
		return weight{s.Word, math.Log(float64(total) / float64(s.Documents))}
	})
	return engine.JoinOn(terms, weights,
		func(t *term, w *weight) engine.Match { return engine.Equal(&t.Word, &w.Word) },
		func(t term, w weight) score { return score{t.Word, t.Document, float64(t.Count) * w.IDF} })
}

type postings struct {
	Word      string
	Documents []int64
}

// invertedIndex lists the documents of each word, in order.
func invertedIndex(in inputs) engine.Dataset[postings] {
	found := engine.Distinct(engine.FlatMap(read[document](in, "documents"), occurrences))
	return engine.GroupByKey(found, func(word string, documents iter.Seq[int64]) iter.Seq[postings] {
		return slices.Values([]postings{{word, slices.Sorted(documents)}})
	})
}
