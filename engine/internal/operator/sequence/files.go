package sequence

import (
	"unsafe"

	"fletch/engine/exec"
	"fletch/internal/base/plan"
)

// Files cuts a sequence into the files of a sink, as its location asks.
type Files struct {
	Sequence
	// Sink has FileBytes, FileRows and Files of its location as Given.
	Sink *exec.Operator
	// Files of a size need two more exchanges. Measure writes Spans, from which Cut makes Starts, a side input of the sink.
	Spans, Starts       int
	SpanType, StartType *exec.Type
}

// Write writes the files that begin in the current run.
func (f *Files) Write(t *exec.Task, port exec.Port) error {
	x, write := f.index(t), exec.WriteBatches(t, f.Sink.ID, port).Batches
	return f.scan(t, x, f.ranges(t, x.rows()), func(file batches) error {
		if err := write(exec.NextFile); err != nil {
			return err
		}
		return file(write)
	})
}

func (f *Files) ranges(t *exec.Task, rows int64) ranges {
	switch length, n := int64(f.Sink.Given[1]), int(f.Sink.Given[2]); {
	case length > 0:
		return every(length, rows)
	case n > 0:
		return ranges{n, func(i int) int64 { return plan.Scaled(rows, int64(i), int64(n)) }}
	default:
		side := exec.ReadSideInput(t, f.Starts, f.StartType)
		starts := unsafe.Slice((*int64)(side.First), side.Len)
		return ranges{len(starts), func(i int) int64 { return starts[i] }}
	}
}

// Cut is the reading side of the spans. It emits the position of each file's first row.
func (f *Files) Cut(t *exec.Task, src exec.Source, to exec.Stream) error {
	c := &cutter{size: float64(f.Sink.Given[0]), starts: []int64{0}}
	if err := exec.Vectors(t, src, f.SpanType, func(first unsafe.Pointer, _, n int) bool {
		for _, s := range unsafe.Slice((*Span)(first), n) {
			c.add(s)
		}
		return true
	}); err != nil {
		return err
	}
	if len(c.starts) > 1 && !c.worthAFile() {
		c.starts = c.starts[:len(c.starts)-1]
	}
	for i := range c.starts {
		to.Consume(exec.NewVector(unsafe.Pointer(&c.starts[i]), 1))
	}
	return nil
}

// cutter ends each file with the row that brings it closest to a size.
type cutter struct {
	size, filled float64 // of the last file
	starts       []int64
	position     int64
}

func (c *cutter) add(s Span) {
	rowBytes := max(float64(s.Bytes), 1) / float64(s.Rows)
	for left := s.Rows; left > 0; {
		fit := int64(min(max((c.size-c.filled)/rowBytes+0.5, 0), float64(left)))
		if fit == 0 && c.worthAFile() {
			c.starts, c.filled = append(c.starts, c.position), 0
			continue
		}
		fit = max(fit, 1)
		// The conversion forbids a fused multiply-add, with which two architectures could disagree.
		c.position, left, c.filled = c.position+fit, left-fit, c.filled+float64(float64(fit)*rowBytes)
	}
}

func (c *cutter) worthAFile() bool { return c.filled >= c.size/10 }
