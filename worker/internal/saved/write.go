package saved

import (
	"bytes"
	"context"
	"errors"
	"hash/crc32"
	"math"
	"math/rand/v2"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/ipc"

	"fletch/fault"
	"fletch/internal/base/data/gather"
	"fletch/internal/base/data/zone"
)

// batchBytes is the size at which a batch ends.
const batchBytes = 1 << 20

// writer cuts rows into batches and segments.
type writer struct {
	*Store
	level   int // of small segments
	rows    *gather.Builder
	file    *ipc.FileWriter // nil between segments
	content buffer
	segment segment
	zones   zone.Appendix // of the segment
	written []segment
}

// write stores the rows of batches in new segments. Those that are small get the level. It drops copies of a row: jobs that start together
// merge the same segments, and would multiply the rows at each level. It drops expired rows too.
func (s *Store) write(ctx context.Context, level int, batches ...arrow.Record) ([]segment, error) {
	rows, err := gather.NewBuilder(s.cfg.Schema)
	if err != nil {
		return nil, err
	}
	w, from := writer{Store: s, level: level, rows: rows}, gather.NewSource(s.cfg.Schema)
	seen := map[rowID]bool{}
	for _, rec := range batches {
		if err := from.Reset(rec); err != nil {
			return nil, err
		}
		for row := []uint32{0}; int64(row[0]) < rec.NumRows(); row[0]++ {
			id, before := idOf(rec, int(row[0])), rows.Bytes()
			if seen[id] || s.isExpired(id.nanos) {
				continue
			}
			seen[id] = true
			if rows.Append(from, row); rows.Bytes() < batchBytes && w.content.Len()+int(rows.Bytes()) < s.cfg.SegmentBytes {
				continue
			}
			if err := w.endBatch(rows.Bytes()-before > batchBytes/8); err != nil {
				return nil, err
			}
			if w.content.Len() >= s.cfg.SegmentBytes {
				if err := w.endSegment(ctx); err != nil {
					return nil, err
				}
			}
		}
	}
	if err = w.endBatch(false); err == nil && w.file != nil {
		err = w.endSegment(ctx)
	}
	return w.written, err
}

// rowID identifies the result of one call. Other calls for the same request have other times.
type rowID struct {
	key   string
	nanos int64
}

func idOf(rec arrow.Record, row int) rowID {
	return rowID{rec.Column(0).(*array.String).Value(row), nanosOf(rec, row)}
}

// endBatch moves the collected rows to the file. If the last one is large, it gets a batch of its own.
func (w *writer) endBatch(lastIsLarge bool) (err error) {
	n := int64(w.rows.Rows())
	if n == 0 {
		return nil
	}
	if w.rows.Bytes() > maxBytes-2*maxSegmentBytes {
		return fault.Permanentf("a request and its result have %d MiB, but at most %d MiB can be saved: store large values elsewhere, and return their names",
			w.rows.Bytes()>>20, (maxBytes-2*maxSegmentBytes)>>20)
	}
	w.content.Grow(int(w.rows.Bytes()) + 8<<10) // with room for the metadata, so that it seldom has to double
	if w.file == nil {
		w.segment = segment{first: math.MaxUint64, types: w.types, id: uint64(rand.Uint32())}
		if w.file, err = ipc.NewFileWriter(&w.content, ipc.WithSchema(w.stored)); err != nil {
			return err
		}
	}
	defer w.rows.Reset()
	rec := w.rows.Record()
	w.segment.id = max(w.segment.id, uint64(newestOf(rec)/1e9)<<32|w.segment.id&math.MaxUint32)
	rec = toFile(rec, w.stored)
	first, last, err := keyRange(rec)
	if err != nil {
		return err
	}
	w.segment.first, w.segment.last = min(w.segment.first, first), max(w.segment.last, last)
	if lastIsLarge && n > 1 {
		return errors.Join(w.writeBatch(rec.NewSlice(0, n-1)), w.writeBatch(rec.NewSlice(n-1, n)))
	}
	return w.writeBatch(rec)
}

func (w *writer) writeBatch(rec arrow.Record) error { return w.file.Write(w.zones.Remove(rec)) }

func (w *writer) endSegment(ctx context.Context) error {
	if err := w.file.Close(); err != nil {
		return err
	}
	p, content := w.segment, withZones(w.content.Bytes(), &w.zones)
	w.zones = zone.Appendix{}
	p.level, p.bytes, p.sum = w.level, len(content), crc32.Checksum(content, castagnoli)
	if !w.isSmall(p.bytes) {
		p.level = topLevel
	}
	w.file, w.content, w.written = nil, buffer{}, append(w.written, p)
	return w.folder.Put(ctx, p.name(), content)
}

// buffer holds a file. Arrow's writer seeks only to learn its position.
type buffer struct{ bytes.Buffer }

func (b *buffer) Seek(int64, int) (int64, error) { return int64(b.Len()), nil }
