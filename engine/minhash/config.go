// Package minhash finds texts that are nearly equal. Distinct removes them from a dataset, and Duplicates lists them. Both are built from
// Config.Signature, Config.Buckets, package graph and the public operators of package engine. See docs/guide/training.md.
//
// A shingle is a run of consecutive words. The similarity of two texts is the Jaccard index of their sets of shingles. Two texts match if
// their signatures agree in all rows of at least one band. At similarity s, the probability of that is about 1-(1-s^Rows)^Bands.
//
// A word is a run of letters and digits. Case, width, punctuation, spacing, and the accents of Latin, Greek and Cyrillic letters do not
// count. Each emoji is a word, and so is each character of a script without spaces, such as Chinese, Japanese or Thai. Bytes that are not
// UTF-8 count as letters.
//
// Signatures and buckets are the same on all machines, so they can be stored. Only a text with characters that a later version of Unicode
// adds may get others from a later version of Go.
package minhash

import (
	"cmp"
	"fmt"
)

// Config says how texts are compared. A zero field takes its default. With the defaults, texts of similarity 0.5, 0.7, 0.8 and 0.9 match
// in 5%, 56%, 92% and over 99.9% of cases. Functions panic if a field is out of range.
type Config struct {
	// ShingleWords is the length of a shingle, at most 64. A shorter text is one shingle. Default: 5.
	ShingleWords int
	// Bands is the number of chances that two texts have to match. More bands find less similar texts. Default: 14.
	Bands int
	// Rows is the number of hashes in a band. More rows require more similar texts. Bands times Rows is at most 16,384. Default: 8.
	Rows int
	// Seed selects the hash function.
	Seed uint64
}

const (
	maxShingleWords = 64
	maxHashes       = 1 << 14
)

// resolved fills in the defaults, and checks the ranges.
func (c Config) resolved() Config {
	c.ShingleWords, c.Bands, c.Rows = cmp.Or(c.ShingleWords, 5), cmp.Or(c.Bands, 14), cmp.Or(c.Rows, 8)
	if min(c.ShingleWords, c.Bands, c.Rows) < 0 || c.ShingleWords > maxShingleWords || c.Bands > maxHashes/c.Rows {
		panic(fmt.Sprintf("minhash.Config%+v is out of range: use positive numbers, up to %d for ShingleWords and %d for Bands times Rows",
			c, maxShingleWords, maxHashes))
	}
	return c
}
