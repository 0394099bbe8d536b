package gocode

import (
	"cmp"
	"iter"
	"maps"
	"math"
	"net/url"
	"slices"
	"strings"
)

// Trigram is three consecutive words of a line.
type Trigram struct{ First, Second, Third string }

// Trigrams returns the trigrams of a line.
func Trigrams(line string) iter.Seq[Trigram] {
	return func(yield func(Trigram) bool) {
		words := strings.Fields(line)
		for i := 2; i < len(words); i++ {
			if !yield(Trigram{words[i-2], words[i-1], words[i]}) {
				return
			}
		}
	}
}

// Phrase is a trigram that occurs more than once.
type Phrase struct {
	First, Second, Third string
	Count                int64
}

// Page is a web page with the label of its topic.
type Page struct {
	ID    int64
	URL   string
	Label string
	Body  string
}

// HostWord is a word on some page of a host.
type HostWord struct{ Host, Word string }

// HostWords returns the words of a page. A page with a malformed URL has none.
func HostWords(p Page) iter.Seq[HostWord] {
	return func(yield func(HostWord) bool) {
		u, err := url.Parse(p.URL)
		if err != nil {
			return
		}
		for word := range strings.FieldsSeq(p.Body) {
			if !yield(HostWord{u.Host, word}) {
				return
			}
		}
	}
}

// Term is a word with its frequency.
type Term struct {
	Word  string
	Count int64
}

// TermVector has the ten most frequent words of a host.
type TermVector struct {
	Host  string
	Terms []Term `parquet:",list"`
}

// TopTerms returns the term vector of a host.
func TopTerms(host string, terms iter.Seq[Term]) TermVector {
	sorted := slices.SortedFunc(terms, func(a, b Term) int {
		return cmp.Or(cmp.Compare(b.Count, a.Count), strings.Compare(a.Word, b.Word))
	})
	return TermVector{host, sorted[:min(len(sorted), 10)]}
}

// Posting says how often a page has some word.
type Posting struct{ Page, Count int64 }

// Postings returns each distinct word of a page with its posting.
func Postings(p Page) iter.Seq2[string, Posting] {
	return func(yield func(string, Posting) bool) {
		words := strings.Fields(p.Body)
		counts := map[string]int64{}
		for _, word := range words {
			counts[word]++
		}
		for _, word := range words {
			count, isFirst := counts[word]
			delete(counts, word)
			if isFirst && !yield(word, Posting{p.ID, count}) {
				return
			}
		}
	}
}

// IndexEntry lists the pages that have a word, beginning with the one that has it most often.
type IndexEntry struct {
	Word     string
	Postings []Posting `parquet:",list"`
}

// RankPostings returns the entry of a word.
func RankPostings(word string, postings iter.Seq[Posting]) IndexEntry {
	return IndexEntry{word, slices.SortedFunc(postings, func(a, b Posting) int {
		return cmp.Or(cmp.Compare(b.Count, a.Count), cmp.Compare(a.Page, b.Page))
	})}
}

// WordCounts is the accumulator of Bayes.
type WordCounts struct {
	Counts map[string]int64
	Total  int64
}

// Bayes counts the words of the texts that have one label.
type Bayes struct{}

// Add counts the words of a text.
func (Bayes) Add(acc *WordCounts, text string) {
	if acc.Counts == nil {
		acc.Counts = map[string]int64{}
	}
	for word := range strings.FieldsSeq(text) {
		acc.Counts[word]++
		acc.Total++
	}
}

// Merge adds the counts of other.
func (Bayes) Merge(acc *WordCounts, other WordCounts) {
	if acc.Counts == nil {
		acc.Counts = map[string]int64{}
	}
	for word, n := range other.Counts {
		acc.Counts[word] += n
	}
	acc.Total += other.Total
}

// Finish returns the counts.
func (Bayes) Finish(acc WordCounts) WordCounts { return acc }

// Likelihood is a parameter of a naive Bayes model: the logarithm of a word's share of a label's words.
type Likelihood struct {
	Label, Word string
	Score       float64
}

// Likelihoods returns the parameters of a label.
func Likelihoods(label string, words WordCounts) iter.Seq[Likelihood] {
	return func(yield func(Likelihood) bool) {
		for _, word := range slices.Sorted(maps.Keys(words.Counts)) {
			if !yield(Likelihood{label, word, math.Log(float64(words.Counts[word]) / float64(words.Total))}) {
				return
			}
		}
	}
}
