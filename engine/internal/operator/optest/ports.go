package optest

import (
	"github.com/apache/arrow/go/v15/arrow"

	"fletch/internal/base/data/batch"
)

// Collecting is a port that keeps rows as the next stage would get them.
type Collecting[T any] struct {
	Codec *batch.Codec[T]
	Rows  []T
	Parts []uint32

	Largest int64 // bytes of a batch
}

func (c *Collecting[T]) Write(rec arrow.Record, parts []uint32) error {
	d := c.Codec.NewDecoder()
	if err := d.Reset(rec); err != nil {
		return err
	}
	c.Largest = max(c.Largest, batch.SizeOf(rec))
	rows := make([]T, d.Len())
	d.Read(rows, 0)
	c.Rows, c.Parts = append(c.Rows, rows...), append(c.Parts, parts...)
	return nil
}

// PortFunc is a function as a port.
type PortFunc func(rec arrow.Record, parts []uint32) error

func (f PortFunc) Write(rec arrow.Record, parts []uint32) error { return f(rec, parts) }
