package aggregate

import (
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/exec"
	"fletch/engine/internal/operator/optest"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/rowhash"
)

// TestGrowthDecidesWhatIsFolded counts the rows that a combiner of sets writes.
func TestGrowthDecidesWhatIsFolded(t *testing.T) {
	const records = 300_000
	type record = batch.KV[int64, int64]
	type set = map[int64]bool
	fold := Fold{
		Grows: 16,
		Reads: []rowhash.Field{{Offset: unsafe.Offsetof(record{}.Value), Type: reflect.TypeFor[int64]()}},
		Add: Each(func(acc *set, r record, fresh bool) {
			if fresh {
				*acc = set{}
			}
			(*acc)[r.Value] = true
		}),
	}
	for _, c := range []struct {
		name         string
		keys, values int64
		frequent     int // of ten records, how many have one key
		least, most  int64
	}{
		{name: "sets that grow", keys: 5000, values: 1 << 40, least: records * 9 / 10, most: records},
		{name: "sets that stop growing", keys: 5000, values: 3, least: 20_000, most: records / 2},
		{name: "small sets", keys: 500, values: 3, least: 500, most: 500},
		{name: "few keys", keys: 100, values: 1 << 40, least: 100, most: 100},
		{name: "a frequent key", keys: 5000, values: 1 << 40, frequent: 5, least: records * 4 / 10, most: records / 2},
	} {
		x := KeyedFor[int64, int64, set](Fold{})
		x.Fold, x.Value = fold, batch.KeyField{Type: x.In.Type}
		optest.Must(x.Compile())
		random, in := rand.New(rand.NewPCG(1, 2)), make([]record, records)
		for i := range in {
			if in[i].Value = random.Int64N(c.values); i%10 >= c.frequent {
				in[i].Key = random.Int64N(c.keys)
			}
		}
		var rows int64
		optest.OnCoroutine(t, func(task *exec.Task) error {
			s := Combine(task, optest.PortFunc(func(rec arrow.Record, _ []uint32) error {
				rows += rec.NumRows()
				return nil
			}), 7, x)
			optest.Send(s, in...)
			return s.Finish()
		})
		if rows < c.least || rows > c.most {
			t.Errorf("%s: %d rows were written, want %d to %d", c.name, rows, c.least, c.most)
		}
	}
}

// TestLargeValuesAreNotDeferred has only new keys, so records bypass the table.
func TestLargeValuesAreNotDeferred(t *testing.T) {
	type record = batch.KV[int64, string]
	type lengths = map[int]bool
	x := KeyedFor[int64, string, lengths](Fold{})
	x.Value = batch.KeyField{Type: x.In.Type}
	x.Fold = Fold{
		Grows: 32,
		Reads: []rowhash.Field{{Offset: unsafe.Offsetof(record{}.Value), Type: reflect.TypeFor[string]()}},
		Add:   Each(func(acc *lengths, r record, _ bool) { *acc = lengths{len(r.Value): true} }),
	}
	optest.Must(x.Compile())
	text, in := strings.Repeat("x", 2048), make([]record, 2*trialKeys)
	for i := range in {
		in[i] = record{Key: int64(i), Value: text}
	}
	var bytes int64
	optest.OnCoroutine(t, func(task *exec.Task) error {
		s := Combine(task, optest.PortFunc(func(rec arrow.Record, _ []uint32) error {
			bytes += batch.SizeOf(rec)
			return nil
		}), 7, x)
		optest.Send(s, in...)
		return s.Finish()
	})
	if most := int64(len(in) * len(text) / 10); bytes > most {
		t.Errorf("%d bytes were written, want at most %d", bytes, most)
	}
}
