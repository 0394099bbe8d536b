package main

import (
	"errors"
	"math"
	"slices"
	"strings"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine"
)

// row is a generated record. Its value is the number of its key.
type row = engine.KV[string, int64]

// shape describes the generated rows.
type shape struct {
	rows, keys  int64
	order, skew string
	width       int
	record      int   // bytes of the record that a key is cut from
	keep        int64 // one of so many rows passes a filter
}

// digits is how many bytes at the end of a key hold its number.
const digits = 8

func (s shape) check() error {
	if s.rows < 1 || s.keys < 1 || s.keep < 1 || max(s.rows, s.keys) > math.MaxInt32 || s.width < digits ||
		!slices.Contains([]string{"random", "increasing", "decreasing"}, s.order) || !slices.Contains([]string{"none", "zipf", "hot"}, s.skew) {
		return errors.New("these flags describe no input: see --help")
	}
	return nil
}

// generate returns the rows. The planner sees only 8 bytes for each, as it does for a compressed file or a FlatMap, so
// partitions are larger than it expects.
func (s shape) generate(job *engine.Job) engine.Dataset[row] {
	prefix, number := strings.Repeat("k", s.width-digits), s.numbers()
	text := func(n int64) string {
		b := append(make([]byte, 0, max(s.width, s.record)), prefix...)
		for shift := 4 * (digits - 1); shift >= 0; shift -= 4 {
			b = append(b, "0123456789abcdef"[n>>shift&15])
		}
		return unsafe.String(unsafe.SliceData(b), cap(b))
	}
	all := engine.Range(job, 0, s.rows)
	if s.record <= s.width && s.keep == 1 {
		return engine.Map(all, func(i int64) row { n := number(i); return engine.Pair(text(n), n) })
	}
	records := inBatches(engine.Map(all, func(i int64) row { return engine.Pair(text(number(i)), i) }))
	kept := engine.Filter(records, func(r row) bool { return r.Value%s.keep == 0 })
	return engine.Map(kept, func(r row) row { return engine.Pair(r.Key[:s.width], number(r.Value)) })
}

// inBatches makes the strings of rows views of batches, as they are if they come from a file.
func inBatches(in engine.Dataset[row]) engine.Dataset[row] {
	return engine.MapBatches[row, row](in, func(_ *engine.Task, rec arrow.Record) (arrow.Record, error) {
		rec.Retain()
		return rec, nil
	})
}

// numbers returns the function that gives each row the number of its key.
func (s shape) numbers() func(i int64) int64 {
	var uniform func(i int64) int64
	switch s.order {
	case "increasing":
		uniform = func(i int64) int64 { return i * s.keys / s.rows }
	case "decreasing":
		uniform = func(i int64) int64 { return (s.rows - 1 - i) * s.keys / s.rows }
	default:
		uniform = func(i int64) int64 { return i * 2654435761 % s.keys } // a prime, so every key occurs equally often
	}
	switch s.skew {
	case "zipf":
		scale := math.Log(float64(s.keys)) / float64(s.keys)
		return func(i int64) int64 { return int64(math.Exp(float64(uniform(i))*scale)) - 1 }
	case "hot":
		return func(i int64) int64 { return uniform(i) * (i % 2) }
	default:
		return uniform
	}
}

// dimension returns the shape of a table that has each of the first n keys once.
func (s shape) dimension(n int64) shape {
	return shape{rows: n, keys: n, order: s.order, skew: "none", width: s.width, keep: 1}
}
