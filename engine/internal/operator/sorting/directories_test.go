package sorting

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v15/arrow"
	"pgregory.net/rapid"

	"fletch/engine/exec"
	"fletch/engine/internal/operator/optest"
	"fletch/internal/base/data/batch"
	_ "fletch/test/seed" // seeds rapid
)

// TestGroupByDirectory compares with a stable sort, in so little memory that records are spilled, and in plenty.
func TestGroupByDirectory(t *testing.T) {
	spilled := 0
	optest.CheckFraction(t, 3, func() bool { return spilled > 0 }, func(rt *rapid.T) {
		d := optest.Draw(rt, 800<<10)
		records := optest.PairsOf(d.Rand, optest.Texts, d.Records, min(d.Distinct, 2000))
		if rapid.Bool().Draw(rt, "sorted") {
			slices.SortFunc(records, byKey)
		}
		var got []batch.KV[string, string]
		err := optest.AttemptOf(t, &optest.MemorySpill{}, d.Share, &spilled, func(task *exec.Task) (err error) {
			got, err = groupByDirectoryAll(t, task, records, d.BatchRows)
			return err
		})
		if err != nil {
			rt.Fatal(err)
		}
		slices.SortStableFunc(records, byKey)
		if !slices.Equal(got, records) {
			rt.Fatalf("%d records are other than the %d that were expected, or in another order", len(got), len(records))
		}
	})
	if spilled == 0 {
		t.Error("nothing was ever spilled")
	}
}

func byKey(a, b batch.KV[string, string]) int { return strings.Compare(a.Key, b.Key) }

func groupByDirectoryAll(t *testing.T, task *exec.Task, records []batch.KV[string, string], batchRows int) (got []batch.KV[string, string], err error) {
	codec := optest.CodecOf[batch.KV[string, string]]()
	src := optest.NewSource(optest.Arriving(task), codec, records, batchRows)
	decoder := codec.NewDecoder()
	err = GroupByDirectory(task, src, codec.Schema(), codec.Rows(), func(rec arrow.Record) error {
		if err := decoder.Reset(rec); err != nil {
			return err
		}
		rows := make([]batch.KV[string, string], decoder.Len())
		decoder.Read(rows, 0)
		for i := range rows {
			if rows[i].Key != rows[0].Key {
				t.Errorf("a batch has the names %q and %q", rows[0].Key, rows[i].Key)
			}
			got = append(got, batch.KV[string, string]{Key: strings.Clone(rows[i].Key), Value: strings.Clone(rows[i].Value)})
		}
		return nil
	})
	return got, err
}

// TestGroupByDirectorySpillFailures makes calls of the spill fail, one at a time.
func TestGroupByDirectorySpillFailures(t *testing.T) {
	records := optest.PairsOf(rand.New(rand.NewPCG(1, 2)), optest.Texts, 30_000, 5)
	for at, spill := range optest.FailingSpills(t) {
		n := 0
		err := optest.AttemptOf(t, spill, 1<<20, new(int), func(task *exec.Task) error {
			got, err := groupByDirectoryAll(t, task, records, 900)
			n = len(got)
			return err
		})
		if spill.Calls < at {
			if err != nil || n != len(records) || spill.Calls < 9 {
				t.Fatalf("without a failure: %d calls, %d records, error %v", spill.Calls, n, err)
			}
			continue
		}
		if err == nil {
			t.Errorf("call %d failed, but there is no error", at)
		}
	}
}
