package shuffle

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"
	"pgregory.net/rapid"

	"fletch/engine/coro"
	"fletch/internal/base/data/frame"
	"fletch/internal/base/data/gather"
)

// A range of partitions comes back in order, whatever the sizes of its frames and wherever its blocks are.
func TestMixedBlocks(t *testing.T) {
	sched := startScheduler(t)
	const partitions = 5
	all := rows(300, partitions-1)
	for i := 0; i < len(all); i += 50 {
		all[i].key = strings.Repeat("x", 300<<10) // so that frames of both kinds alternate, and blocks span several reads
	}
	far := newStore(t, Config{FrameBytes: 200})
	defer closeStore(t, far)
	s := newStore(t, Config{FrameBytes: 200, MemoryBytes: math.MaxInt64, Fetch: &fakeFetcher{store: far}})
	defer closeStore(t, s)
	if err := sched.run(func(c *coro.Coroutine) error {
		_, err := write(c, far, "far", all, 20, partitions)
		if err == nil {
			_, err = write(c, s, "memory", all, 20, partitions)
		}
		if s.SetMemory(0, defaultAheadBytes); err == nil {
			_, err = write(c, s, "file", all, 20, partitions)
		}
		return err
	}); err != nil {
		t.Fatal(err)
	}
	if s.ExcessBytes() == 0 || far.ExcessBytes() != 0 {
		t.Errorf("%d bytes exceed the lowered limit, and %d the other one", s.ExcessBytes(), far.ExcessBytes())
	}
	known := []Producer{{Attempt: "memory"}, {Attempt: "file"}, {Attempt: "far", Worker: "there:1"}}
	rapid.Check(t, func(t *rapid.T) {
		producers := rapid.SliceOfN(rapid.SampledFrom(known), 0, 4).Draw(t, "producers")
		lo := rapid.IntRange(0, partitions-1).Draw(t, "lo")
		hi := rapid.IntRange(lo, partitions).Draw(t, "hi")
		var want []string
		for p := lo; p < hi; p++ {
			want = append(want, slices.Repeat(of(all, p), len(producers))...)
		}
		if err := sched.run(func(c *coro.Coroutine) error {
			if got, err := readFrom(c, s, producers, lo, hi); err != nil || !slices.Equal(got, want) {
				return fmt.Errorf("%d rows of %d: %w", len(got), len(want), err)
			}
			return nil
		}); err != nil || s.aheadUsed() != 0 {
			t.Fatalf("%d bytes are taken to read ahead, error %v", s.aheadUsed(), err)
		}
	})
}

// A range of small partitions takes one read for each producer or one request for each worker, and becomes one record.
func TestSmallBlocksAreReadTogether(t *testing.T) {
	const attempts, partitions = 10, 64
	sched, s := startScheduler(t), newStore(t, Config{})
	defer closeStore(t, s)
	fetch := &fakeFetcher{store: s}
	s.config.Fetch = fetch
	var reads atomic.Int64
	s.files.open = func(path string) (readableFile, error) {
		f, err := osFiles.open(path)
		return flaky{f, func(b []byte, _ int64) (int, error) { reads.Add(1); return len(b), nil }}, err
	}
	if err := sched.run(func(c *coro.Coroutine) error {
		producers := make([]Producer, attempts)
		for i := range producers {
			producers[i].Attempt = fmt.Sprint("a", i)
			if _, err := write(c, s, producers[i].Attempt, rows(3*partitions, partitions), 100, partitions); err != nil {
				return err
			}
		}
		for _, worker := range []string{"there:1", ""} { // the first one loads the indexes
			for i := range producers {
				producers[i].Worker = worker
			}
			reads.Store(0)
			r := s.NewReader(c, producers, 1, pairs, 0, partitions)
			defer r.Close()
			if rec, err := r.Next(); err != nil {
				return err
			} else if rec.NumRows() != 3*partitions*attempts {
				t.Errorf("the first record has %d rows, want all", rec.NumRows())
			}
		}
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	if reads.Load() != attempts || len(fetch.queries) != 1 {
		t.Errorf("%d reads and %d requests, want %d and 1", reads.Load(), len(fetch.queries), attempts)
	}
}

// A Reader that pauses after each partition returns them one by one, and makes no more requests than one that does not.
func TestPauses(t *testing.T) {
	f := newRemoteFixture(t)
	if err := f.read(); !errors.Is(err, errWhole) {
		t.Fatal(err)
	}
	requests := len(f.fake.queries)
	if err := f.sched.run(func(c *coro.Coroutine) error {
		r := f.reader.NewReader(c, f.producers, 1, pairs, 0, remotePartitions)
		defer r.Close()
		for p := range remotePartitions {
			r.PauseAt(p + 1)
			got, err := drain(r)
			if err != nil || !slices.Equal(got, slices.Repeat(of(f.rows, p), len(f.producers))) {
				return fmt.Errorf("partition %d has %v: %w", p, got, err)
			}
			if goesOn := p+1 < remotePartitions; r.IsPausedAt(p+1) != goesOn || r.IsPausedAt(p) {
				t.Errorf("after partition %d, it is not paused exactly there", p)
			}
		}
		return nil
	}); err != nil || len(f.fake.queries) != 2*requests {
		t.Errorf("%d requests, want %d: %v", len(f.fake.queries)-requests, requests, err)
	}
}

// unfinishedFrame returns a frame of rows, without its header's contents.
func unfinishedFrame(tb testing.TB, of []row) []byte {
	tb.Helper()
	rec, _ := record(of)
	source, pieces := gather.NewSource(pairs), make([]gather.Piece, 1)
	if err := source.Reset(rec); err != nil {
		tb.Fatal(err)
	}
	for i := range of {
		pieces[0].Rows = append(pieces[0].Rows, uint32(i))
	}
	source.Measure(pieces)
	pieces[0].To = new(Port).beginPiece(make([]byte, 0, frameLength(&pieces[0])), &pieces[0])
	source.Pack(pieces)
	return pieces[0].To
}

// FuzzPayload decodes payloads with valid checksums. Every row that is accepted can be read.
func FuzzPayload(f *testing.F) {
	f.Add(unfinishedFrame(f, append(rows(3, 1), row{}))[frame.HeaderBytes:], uint16(4))
	long := unfinishedFrame(f, []row{{key: strings.Repeat("x", 300), value: -1}, {}})
	f.Add(slices.Clone(long[frame.HeaderBytes:]), uint16(2))
	f.Add(compressFrame(long)[frame.HeaderBytes:], uint16(2))
	f.Fuzz(func(t *testing.T, payload []byte, rows uint16) {
		d := newDecoder(pairs)
		if _, err := d.add(frame.Finish(append(frame.Begin(nil), payload...), 0, int(rows))); err != nil {
			return
		}
		if rec := d.take(); rec.NumRows() != int64(rows) || fmt.Sprint(rec.Columns()) == "" {
			t.Errorf("%d rows, the header says %d", rec.NumRows(), rows)
		}
	})
}

// Operators keep merged records and count only the lengths of their buffers.
func TestMergedRecordsHaveNoSpareCapacity(t *testing.T) {
	all, d := rows(1000, 1), newDecoder(pairs)
	merge := func(some []row) arrow.Record {
		for range 5 {
			if _, err := d.add(frame.Finish(unfinishedFrame(t, some), 0, len(some))); err != nil {
				t.Fatal(err)
			}
		}
		return d.take()
	}
	first := merge(all[:500])
	before := fmt.Sprint(first.Columns())
	if merge(all[500:1000]); fmt.Sprint(first.Columns()) != before || d.take() != nil {
		t.Error("the next record has changed the first one, or rows are left")
	}
	for _, c := range first.Columns() {
		for _, buffer := range c.Data().Buffers() {
			if buffer != nil && cap(buffer.Buf()) > buffer.Len()*5/4 { // the allocator rounds up
				t.Errorf("a buffer of %d bytes holds %d", buffer.Len(), cap(buffer.Buf()))
			}
		}
	}
}
