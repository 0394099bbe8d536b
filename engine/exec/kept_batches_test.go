package exec

import (
	"io"
	"slices"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/internal/base/data/budget"
)

// keptLoop reads a constant input of some batches in the rounds of a loop.
type keptLoop struct {
	kept    KeptBatches
	pool    *budget.Pool
	batches []arrow.Record
}

func newKeptLoop(poolBytes int64) *keptLoop {
	l := &keptLoop{pool: budget.NewPool(poolBytes, 1, 1)}
	schema := arrow.NewSchema([]arrow.Field{{Name: "n", Type: arrow.PrimitiveTypes.Int64}}, nil)
	for range 4 {
		b := array.NewRecordBuilder(memory.NewGoAllocator(), schema)
		b.Field(0).(*array.Int64Builder).AppendValues(make([]int64, 1024), nil)
		l.batches = append(l.batches, b.NewRecord())
	}
	return l
}

// read takes at most n batches in a round, and reports whether that has read the input itself.
func (l *keptLoop) read(t *testing.T, id KeptID, round, n int) (hasRead bool) {
	t.Helper()
	l.kept.enterRound(round)
	r := &Replay{kept: &l.kept, id: id, round: round, pool: l.pool}
	defer r.Close()
	left := l.batches
	next := func() (arrow.Record, error) {
		hasRead = true
		if len(left) == 0 {
			return nil, io.EOF
		}
		rec := left[0]
		left = left[1:]
		rec.Retain()
		return rec, nil
	}
	var got []arrow.Record
	for range n {
		if rec, err := r.Next(next); err == nil {
			got = append(got, rec)
			rec.Release()
		}
	}
	if !slices.Equal(got, l.batches[:min(n, len(l.batches))]) {
		t.Errorf("round %d has %d batches", round, len(got))
	}
	return hasRead
}

func TestKeptBatches(t *testing.T) {
	const all = 5
	l, id := newKeptLoop(1<<30), KeptID{Hi: 1}
	for _, c := range []struct {
		why            string
		id             KeptID
		round, batches int
		reads          bool
	}{
		{"the first round", id, 0, 2, true},
		{"it was not read to its end", id, 1, all, true},
		{"it is kept", id, 2, all, false},
		{"it stays after a short read", id, 3, 1, false},
		{"it is still kept", id, 4, all, false},
		{"other partitions", KeptID{Hi: 2}, 5, all, true},
		{"it was idle", id, 6 + IdleRounds, all, true},
	} {
		if reads := l.read(t, c.id, c.round, c.batches); reads != c.reads {
			t.Errorf("%s: the input was read: %t", c.why, reads)
		}
	}
	l.kept.Close()
	if !l.read(t, id, 9, all) || !l.read(t, id, 10, all) || l.pool.Used() != 0 {
		t.Errorf("batches are kept after they had to give way: %d bytes", l.pool.Used())
	}
}

func TestBatchesThatDoNotFitAreNotKept(t *testing.T) {
	l := newKeptLoop(128 << 10) // its caches have room for one or two batches
	for round := range 3 {
		if !l.read(t, KeptID{}, round, 5) || l.pool.Used() != 0 {
			t.Errorf("round %d has not read the input, or has left %d bytes", round, l.pool.Used())
		}
	}
}
