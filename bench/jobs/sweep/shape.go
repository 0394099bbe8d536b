package main

import (
	"errors"
	"math"
	"slices"
	"strings"
	"unsafe"

	"fletch/engine"
)

// row is a generated record. Its value is the number of its key.
type row = engine.KV[string, int64]

// shape describes the generated rows.
type shape struct {
	rows, keys  int64
	order, skew string
	width       int
}

// digits is how many bytes at the end of a key hold its number.
const digits = 8

func (s shape) check() error {
	if s.rows < 1 || s.keys < 1 || max(s.rows, s.keys) > math.MaxInt32 || s.width < digits ||
		!slices.Contains([]string{"random", "increasing", "decreasing"}, s.order) || !slices.Contains([]string{"none", "zipf", "hot"}, s.skew) {
		return errors.New("these flags describe no input: see --help")
	}
	return nil
}

// generate returns the rows. The planner sees only 8 bytes for each, as it does for a compressed file or a FlatMap, so
// partitions are larger than it expects.
func (s shape) generate(job *engine.Job) engine.Dataset[row] {
	prefix, number := strings.Repeat("k", s.width-digits), s.numbers()
	return engine.Map(engine.Range(job, 0, s.rows), func(i int64) row {
		n := number(i)
		key := append(make([]byte, 0, s.width), prefix...)
		for shift := 4 * (digits - 1); shift >= 0; shift -= 4 {
			key = append(key, "0123456789abcdef"[n>>shift&15])
		}
		return engine.Pair(unsafe.String(unsafe.SliceData(key), len(key)), n)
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
	return shape{rows: n, keys: n, order: s.order, skew: "none", width: s.width}
}
