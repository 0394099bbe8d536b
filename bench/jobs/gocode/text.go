package main

import (
	"iter"

	"fletch/bench/gocode"
	"fletch/engine"
	"fletch/engine/agg"
	"fletch/format/jsonio"
	"fletch/format/textio"
)

func trigrams(job *engine.Job, dir string) engine.Dataset[gocode.Phrase] {
	counts := engine.Count(engine.FlatMap(textio.Read(job, dir+"/text.txt"), gocode.Trigrams))
	repeated := engine.Filter(counts, func(c engine.KV[gocode.Trigram, int64]) bool { return c.Value > 1 })
	return engine.Map(repeated, func(c engine.KV[gocode.Trigram, int64]) gocode.Phrase {
		return gocode.Phrase{First: c.Key.First, Second: c.Key.Second, Third: c.Key.Third, Count: c.Value}
	})
}

func termVectors(job *engine.Job, dir string) engine.Dataset[gocode.TermVector] {
	counts := engine.Count(engine.FlatMap(jsonio.Read[gocode.Page](job, dir+"/pages.jsonl"), gocode.HostWords))
	terms := engine.Map(counts, func(c engine.KV[gocode.HostWord, int64]) engine.KV[string, gocode.Term] {
		return engine.Pair(c.Key.Host, gocode.Term{Word: c.Key.Word, Count: c.Value})
	})
	return engine.GroupByKey(terms, one(gocode.TopTerms))
}

func rankedIndex(job *engine.Job, dir string) engine.Dataset[gocode.IndexEntry] {
	pages := jsonio.Read[gocode.Page](job, dir+"/pages.jsonl")
	return engine.MapReduce(pages, gocode.Postings, one(gocode.RankPostings))
}

func naiveBayes(job *engine.Job, dir string) engine.Dataset[gocode.Likelihood] {
	pages := jsonio.Read[gocode.Page](job, dir+"/pages.jsonl")
	labels := engine.Summarize(pages, func(p *gocode.Page, l *engine.KV[string, gocode.WordCounts]) agg.Columns {
		return agg.Columns{agg.Key(&l.Key, &p.Label), agg.Fold(&l.Value, &p.Body, gocode.Bayes{})}
	})
	return engine.FlatMap(labels, func(l engine.KV[string, gocode.WordCounts]) iter.Seq[gocode.Likelihood] {
		return gocode.Likelihoods(l.Key, l.Value)
	})
}
