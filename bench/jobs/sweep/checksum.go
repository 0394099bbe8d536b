package main

import (
	"fmt"
	"io"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"fletch/engine"
	"fletch/engine/plan"
	"fletch/internal/base/data/batch"
)

// writeChecksums writes one number for each part, which contest.Checksums adds up. Apart from the columns that name the
// directories, T has a string and an int64.
func writeChecksums[T any](in engine.Dataset[T], dir string, by ...string) {
	engine.To(in, engine.Sink[T]{
		Op: "checksum", Location: plan.Location{Path: dir, Suffix: ".sum", By: by},
		Open: func(_ *engine.Task, w io.Writer) (engine.Writer, error) { return &checksum{to: w}, nil },
	})
}

// checksum adds up the hashes of rows, so it does not depend on their order.
type checksum struct {
	to  io.Writer
	sum uint64
}

func (c *checksum) Write(rec arrow.Record) error {
	keys, values := rec.Column(0).(*array.String), rec.Column(1).(*array.Int64)
	for i, value := range values.Int64Values() {
		key := keys.Value(i)
		c.sum += batch.HashBytes(unsafe.Slice(unsafe.StringData(key), len(key))) * uint64(2*value+1)
	}
	return nil
}

func (c *checksum) Close() error {
	_, err := fmt.Fprintln(c.to, c.sum)
	return err
}
