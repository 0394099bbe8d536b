package main

import (
	"fmt"
	"io"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine"
	"fletch/engine/batch"
	"fletch/engine/plan"
)

// The numbers are cut into this many splits of a MiB.
const (
	splits = 8
	each   = 1 << 17
)

// numbersOf is like Range, but an item is a whole split. So there are as many tasks on any number of slots, and tests can count them.
func numbersOf(job *engine.Job) (engine.Dataset[int64], error) {
	codec, err := batch.CodecOf[int64]()
	if err != nil {
		return engine.Dataset[int64]{}, err
	}
	return engine.From(job, engine.Source[int64]{
		Op:    "Numbers",
		Input: plan.Input{Items: splits, ItemBytes: 8 * each},
		Open: func(t *engine.Task, split plan.Split) (engine.Reader, error) {
			return &counter{builder: codec.NewBuilder(t.Allocator()), next: split.First * each, end: (split.First + split.Count) * each}, nil
		},
	}), nil
}

const batchRows = 4096

type counter struct {
	builder   *batch.Builder[int64]
	next, end int64
}

func (c *counter) Next() (arrow.Record, error) {
	if c.next == c.end {
		return nil, io.EOF
	}
	rows := make([]int64, batchRows)
	for i := range rows {
		rows[i] = c.next + int64(i)
	}
	c.next += batchRows
	if err := c.builder.Append(rows); err != nil {
		return nil, err
	}
	return c.builder.Record(), nil
}

func (c *counter) Position(row int) string { return fmt.Sprint("item ", c.next-batchRows+int64(row)) }
func (c *counter) Close() error            { c.builder.Release(); return nil }
