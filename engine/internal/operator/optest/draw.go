package optest

import (
	"bytes"
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"pgregory.net/rapid"

	"fletch/internal/base/data/batch"
)

// Keys makes the keys of a type for these tests, each from a number.
type Keys[K any] struct {
	Name string
	Make func(n int) K
}

// Place is a key with several fields.
type Place struct {
	Name string
	Zone int8
}

// TextKey returns a string of 1 to 40 bytes for a number.
func TextKey(n int) string { return strings.Repeat("x", n%37) + fmt.Sprint(n) }

// The kinds of keys.
var (
	Numbers = Keys[int64]{"int64", func(n int) int64 { return int64(n)*7919 - 1000 }}
	Texts   = Keys[string]{"string", TextKey} // short and long keys
	Places  = Keys[Place]{"struct", func(n int) Place { return Place{TextKey(n / 3), int8(n%3 - 1)} }}
)

// PairsOf draws n records with at most distinct different keys. Each value has the number of its record.
func PairsOf[K any](r *rand.Rand, keys Keys[K], n, distinct int) []batch.KV[K, string] {
	out := make([]batch.KV[K, string], n)
	for i := range out {
		out[i] = batch.KV[K, string]{Key: keys.Make(r.IntN(distinct)), Value: strings.Repeat("-", r.IntN(40)) + fmt.Sprint(i)}
	}
	return out
}

// Grouped returns the values of each key, in increasing order of the keys.
func Grouped[K comparable](keyer *batch.Keyer[K], records []batch.KV[K, string]) (groups []batch.KV[K, []string]) {
	at := map[K]int{}
	for _, kv := range records {
		i, ok := at[kv.Key]
		if !ok {
			i = len(groups)
			at[kv.Key] = i
			groups = append(groups, batch.KV[K, []string]{Key: kv.Key})
		}
		groups[i].Value = append(groups[i].Value, kv.Value)
	}
	slices.SortFunc(groups, func(a, b batch.KV[K, []string]) int {
		return bytes.Compare(keyer.Append(nil, &a.Key), keyer.Append(nil, &b.Key))
	})
	return groups
}

// Drawn is what the tests of operators that spill draw.
type Drawn struct {
	Rand      *rand.Rand
	Records   int
	Distinct  int
	BatchRows int // rows of a batch
	Share     int64
	Ordered   bool
}

// Draw draws the parameters of a test. The share is the least with which the operator works, or has room for some of the records,
// or for all. An operator needs room for reading two runs, whose batches have about 100 kB.
func Draw(t *rapid.T, least int64) Drawn {
	d := Drawn{
		Rand:      rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 0)),
		Records:   rapid.SampledFrom([]int{12_000, 12_000, 12_000, 12_000, 700, 1, 0}).Draw(t, "records"),
		Distinct:  rapid.SampledFrom([]int{40_000, 40_000, 40_000, 2000, 1}).Draw(t, "distinct"),
		BatchRows: rapid.SampledFrom([]int{1000, 256, 70, 2}).Draw(t, "batchRows"),
		Share:     rapid.SampledFrom([]int64{least, least, least, least + least/3, 1 << 40}).Draw(t, "share"),
		Ordered:   rapid.Bool().Draw(t, "ordered"),
	}
	if d.BatchRows == 2 { // many batches take too long
		d.Records = min(d.Records, 700)
	}
	return d
}

// ByPosition compares records by the places of their keys in a list.
func ByPosition[K comparable, A any](list []batch.KV[K, A]) func(a, b batch.KV[K, A]) int {
	at := map[K]int{}
	for i, kv := range list {
		at[kv.Key] = i
	}
	return func(a, b batch.KV[K, A]) int { return cmp.Compare(at[a.Key], at[b.Key]) }
}

// Lists returns records with lists of short strings. Each element takes 16 bytes in addition to its letter.
func Lists(n, elements int) (out []batch.KV[int64, []string]) {
	for i := range n {
		kv := batch.KV[int64, []string]{Key: int64(i / 2)}
		for range elements {
			kv.Value = append(kv.Value, "a")
		}
		out = append(out, kv)
	}
	return out
}
