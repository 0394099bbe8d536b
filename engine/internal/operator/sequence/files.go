package sequence

import (
	"unsafe"

	"fletch/engine/exec"
	"fletch/internal/plan"
)

// Files cuts a sequence into the files of a sink, as its location asks.
type Files struct {
	Sequence
	// Sink has FileBytes, FileRows and Files of its location as Given.
	Sink *exec.Operator
	// Spans is the exchange that Measure writes, and a side input of the sink. Only files of a size need it.
	Spans    int
	SpanType *exec.Type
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
	switch size, length, n := float64(f.Sink.Given[0]), int64(f.Sink.Given[1]), int(f.Sink.Given[2]); {
	case length > 0:
		return every(length, rows)
	case n > 0:
		return ranges{n, func(i int) int64 { return plan.Scaled(rows, int64(i), int64(n)) }}
	default:
		starts := exec.CachedSide(t, f.Sink.ID, func() []int64 {
			spans := exec.ReadSideInput(t, f.Spans, f.SpanType)
			return startsOf(unsafe.Slice((*Span)(spans.First), spans.Len), size)
		})
		return ranges{len(starts), func(i int) int64 { return starts[i] }}
	}
}

// startsOf returns the first rows of files that have about a size. A file ends with the row that brings it closest to that, but the last one
// also takes a rest of up to a tenth.
func startsOf(spans []Span, size float64) []int64 {
	starts, position, filled := []int64{0}, int64(0), 0.0
	for _, s := range spans {
		rowBytes := max(float64(s.Bytes), 1) / float64(s.Rows)
		for left := s.Rows; left > 0; {
			fit := int64(min(max((size-filled)/rowBytes+0.5, 0), float64(left)))
			if fit == 0 && filled > 0 {
				starts, filled = append(starts, position), 0
				continue
			}
			fit = max(fit, 1)
			// The conversion forbids a fused multiply-add, with which workers of two architectures could disagree.
			position, left, filled = position+fit, left-fit, filled+float64(float64(fit)*rowBytes)
		}
	}
	if len(starts) > 1 && filled < size/10 {
		return starts[:len(starts)-1]
	}
	return starts
}
