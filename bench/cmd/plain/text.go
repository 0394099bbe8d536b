package main

import "fletch/bench/gocode"

func trigrams(input, output string) {
	add := func(counts table[gocode.Trigram, int64], line string) {
		for t := range gocode.Trigrams(line) {
			counts.shard(t)[t]++
		}
	}
	counts := fold(readLines(input+"/text.txt"), add, sum)
	write(output, counts, func(t gocode.Trigram, count int64, emit func(gocode.Phrase)) {
		if count > 1 {
			emit(gocode.Phrase{First: t.First, Second: t.Second, Third: t.Third, Count: count})
		}
	})
}

func termVectors(input, output string) {
	type counts = map[string]int64
	add := func(hosts table[string, counts], p gocode.Page) {
		var words counts
		for w := range gocode.HostWords(p) {
			if words == nil { // all words of a page have the same host
				shard := hosts.shard(w.Host)
				if shard[w.Host] == nil {
					shard[w.Host] = counts{}
				}
				words = shard[w.Host]
			}
			words[w.Word]++
		}
	}
	hosts := fold(readJSON[gocode.Page](input+"/pages.jsonl"), add, func(a, b counts) counts {
		for word, n := range b {
			a[word] += n
		}
		return a
	})
	write(output, hosts, func(host string, words counts, emit func(gocode.TermVector)) {
		emit(gocode.TopTerms(host, func(yield func(gocode.Term) bool) {
			for word, n := range words {
				if !yield(gocode.Term{Word: word, Count: n}) {
					return
				}
			}
		}))
	})
}

func rankedIndex(input, output string) {
	writeGroups(output, group(readJSON[gocode.Page](input+"/pages.jsonl"), gocode.Postings), gocode.RankPostings)
}

func naiveBayes(input, output string) {
	labelAndText := func(p gocode.Page) (string, string) { return p.Label, p.Body }
	labels := accumulate(readJSON[gocode.Page](input+"/pages.jsonl"), labelAndText, gocode.Bayes{})
	write(output, labels, func(label string, words *gocode.WordCounts, emit func(gocode.Likelihood)) {
		for l := range gocode.Likelihoods(label, *words) {
			emit(l)
		}
	})
}
