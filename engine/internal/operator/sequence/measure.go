package sequence

import (
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/exec"
	"fletch/internal/base/plan"
)

// Span is some consecutive rows, and about how many bytes they take in a file.
type Span struct{ Rows, Bytes int64 }

// A segment is the part of a sequence that one task measures. Rows compress better in a large file, mainly because they share dictionaries, so a
// segment should fill a file or a large row group. The sizes are before encoding.
const (
	segmentFiles                     = 16 // times the size of a file
	minSegmentBytes, maxSegmentBytes = 32 << 20, 1 << 30
	// sampleBytes is about how much of a segment is encoded.
	sampleBytes = 128 << 20
	// fileSpans is the number of spans in a file's worth of rows. The rows of a span are assumed to have equal sizes.
	fileSpans = 16
)

// Measure writes the spans of the segments that begin in the current run.
func (f *Files) Measure(t *exec.Task, port exec.Port) error {
	t.Sampled, t.CountedElsewhere = true, t.Stage().Nodes // the sink's warnings and counters come from the real files
	x, fileBytes := f.index(t), int64(f.Sink.Given[0])
	segmentBytes := min(max(plan.MulCapped(fileBytes, segmentFiles), minSegmentBytes), maxSegmentBytes)
	segmentRows := max(plan.CeilDiv(x.rows(), max(plan.CeilDiv(x.bytes, segmentBytes), 1)), 1)
	return f.scan(t, x, every(segmentRows, x.rows()), func(segment batches) error {
		tr := &trial{files: f, task: t, fileBytes: fileBytes, stride: max(segmentBytes/sampleBytes, 1)}
		if err := segment(tr.add); err != nil {
			return err
		}
		if err := tr.endFile(); err != nil {
			return err
		}
		return exec.WriteInner(t, f.Spans, port, f.SpanType, tr.done...)
	})
}

// trial encodes a segment into files that are only measured.
type trial struct {
	files     *Files
	task      *exec.Task
	done      []unsafe.Pointer // the Spans of the closed files
	fileBytes int64
	stride    int64 // one of so many slices is encoded
	slices    int64 // so far
	writer    exec.Writer
	written   byteCount
	spans     []trialSpan // of the open file
	before    int64       // the file's size at the start of the last span
}

type trialSpan struct {
	rows, bytes      int64 // before encoding
	sampled, encoded int64 // the sizes of the sample, before and after
}

type byteCount int64

func (n *byteCount) Write(p []byte) (int, error) {
	*n += byteCount(len(p))
	return len(p), nil
}

func (tr *trial) size() int64 { return int64(tr.written) + exec.BufferedBy(tr.writer) }

func (tr *trial) add(rec arrow.Record) error {
	return exec.EachSlice(rec, tr.fileBytes/fileSpans, func(some arrow.Record, bytes int64) error {
		if tr.slices++; (tr.slices-1)%tr.stride == 0 {
			if err := tr.encode(some); err != nil {
				return err
			}
			tr.last().sampled += bytes
		}
		tr.last().rows += some.NumRows()
		tr.last().bytes += bytes
		return nil
	})
}

func (tr *trial) last() *trialSpan { return &tr.spans[len(tr.spans)-1] }

func (tr *trial) encode(rec arrow.Record) (err error) {
	t := tr.task
	if tr.size() >= tr.fileBytes {
		if err := tr.endFile(); err != nil {
			return err
		}
	}
	t.EnterMany(tr.files.Spans)
	if tr.writer == nil {
		if tr.writer, err = tr.files.Sink.Encode(t, &tr.written); err != nil {
			return t.WithOperator(err)
		}
		tr.spans = []trialSpan{{}}
	} else if size := tr.size(); size-tr.before > tr.fileBytes/fileSpans/tr.stride {
		tr.last().encoded, tr.before = size-tr.before, size
		tr.spans = append(tr.spans, trialSpan{})
	}
	return t.WithOperator(tr.writer.Write(rec))
}

// endFile completes the spans of the open file. Their sizes rest on the writer's estimates, so it scales them to the real size.
func (tr *trial) endFile() error {
	if tr.writer == nil {
		return nil
	}
	t, estimate := tr.task, tr.size()
	t.EnterMany(tr.files.Spans)
	if err := tr.writer.Close(); err != nil {
		return t.WithOperator(err)
	}
	estimate = max(estimate, tr.before, int64(tr.written), 1)
	tr.last().encoded = estimate - tr.before
	for _, s := range tr.spans {
		scale := float64(tr.written) / float64(estimate) * float64(s.bytes) / float64(s.sampled)
		tr.done = append(tr.done, unsafe.Pointer(&Span{s.rows, int64(scale * float64(s.encoded))}))
	}
	tr.writer, tr.written, tr.before = nil, 0, 0
	return nil
}
