package minhash

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"iter"
	"unsafe"

	"fletch/engine"
	"fletch/engine/graph"
	"fletch/internal/base/data/batch"
)

// Duplicates groups texts that match, directly or through other texts. It returns each key but the smallest of its
// group, with that smallest key as the value. So engine.AntiJoinOn with the result's Key keeps one record of each
// group. Different texts need different keys, which may be of any type, and are ordered as by engine.Asc.
//
// No text is shuffled, only its key, once for each band. The work is linear in the size of a group, which need not fit
// into memory.
//
// The key decides which record is kept. This keeps the document with the highest score:
//
//	type rank struct {
//		Loss float64
//		ID   string // unique
//	}
//	texts := engine.Map(docs, func(d document) engine.KV[rank, string] {
//		return engine.Pair(rank{-d.Score, d.ID}, d.Text)
//	})
//	worse := engine.Keys(minhash.Duplicates(texts, minhash.Config{}))
//	best := engine.AntiJoinOn(docs, worse,
//		func(d *document, r *rank) engine.Match { return engine.Equal(&d.ID, &r.ID) })
func Duplicates[K any](texts engine.Dataset[engine.KV[K, string]], c Config) engine.Dataset[engine.KV[K, K]] {
	c = c.resolved()
	keyer, err := batch.KeyerOf[K]()
	if err != nil {
		panic(fmt.Errorf("minhash.Duplicates: %w", err))
	}
	differ := func(e engine.KV[K, K]) bool {
		return !bytes.Equal(keyer.Append(nil, &e.Key), keyer.Append(nil, &e.Value))
	}
	buckets := engine.Process(texts, func(_ *engine.Task, text engine.KV[K, string], emit func(engine.KV[uint64, K])) error {
		for _, bucket := range c.Buckets(c.Signature(text.Value)) {
			emit(engine.Pair(bucket, text.Key))
		}
		return nil
	})
	ops := texts.Job().Program()
	ops[len(ops)-1].Options += fmt.Sprint(c) // so that another Config outdates the checkpoints after it
	edges := engine.GroupByKey(buckets, connect[K], engine.Unordered())
	edges = engine.Filter(engine.Distinct(edges, engine.Unordered()), differ) // most pairs meet in several bands
	return engine.Filter(graph.Components(edges), differ)
}

// connect yields an edge from each key of a bucket to the first one. That gives the same components as all pairs.
func connect[K any](_ uint64, keys iter.Seq[K]) iter.Seq[engine.KV[K, K]] {
	return func(yield func(engine.KV[K, K]) bool) {
		var first engine.Optional[K]
		for key := range keys {
			if !first.Valid {
				first = engine.Some(key)
			} else if !yield(engine.Pair(key, first.Value)) {
				return
			}
		}
	}
}

// Distinct removes exact and near duplicates. Of each group of texts that match, directly or through other texts, it
// keeps the longest, and of the records with that text the first. It counts the others as "exact duplicates" and "near
// duplicates".
//
// The records are shuffled once, and the operators before Distinct run once. The function text runs twice for each
// record, and each band shuffles 24 bytes for it. The result is not in the order of the input.
func Distinct[T any](records engine.Dataset[T], text func(T) string, c Config) engine.Dataset[T] {
	keyed := engine.KeyBy(records, func(rec T) digest { return digestOf(text(rec)) })
	groups := engine.CoGroup(keyed, Duplicates(engine.MapValues(keyed, text), c), collapse[T], engine.Unordered())
	return engine.Process(groups, func(t *engine.Task, g copies[T], emit func(T)) error {
		t.Add("exact duplicates", g.Count-1)
		if g.IsDuplicate {
			t.Add("near duplicates", 1)
		} else {
			emit(g.First)
		}
		return nil
	})
}

// digest identifies a text: its inverted length, so that longer texts come first, and 96 bits of its SHA-256.
type digest struct{ High, Low uint64 }

func digestOf(text string) digest {
	sum := sha256.Sum256(unsafe.Slice(unsafe.StringData(text), len(text))) // a conversion would copy the text
	binary.BigEndian.PutUint32(sum[:], ^uint32(len(text)))
	return digest{binary.BigEndian.Uint64(sum[:]), binary.BigEndian.Uint64(sum[8:])}
}

// copies stands for all records with the same text.
type copies[T any] struct {
	First       T
	Count       int64
	IsDuplicate bool // of another text, which is kept
}

func collapse[T any](_ digest, records iter.Seq[T], original iter.Seq[digest]) iter.Seq[copies[T]] {
	return func(yield func(copies[T]) bool) {
		var c copies[T]
		for rec := range records {
			if c.Count++; c.Count == 1 {
				c.First = rec
			}
		}
		for range original {
			c.IsDuplicate = true
		}
		yield(c)
	}
}
