package join

import (
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v15/arrow/memory"
	"pgregory.net/rapid"

	"fletch/engine/exec"
	"fletch/engine/internal/operator/optest"
	"fletch/internal/base/data/batch"
	_ "fletch/test/seed" // seeds rapid
)

// joinInputs are the records of a join with float keys. Some keys are equal without being identical.
type joinInputs struct {
	left  []batch.KV[float64, string]
	right []batch.KV[float64, string]
	lc    *batch.Codec[batch.KV[float64, string]]
	rc    *batch.Codec[batch.KV[float64, string]]
	keyer *batch.Keyer[float64]
	open  func(*exec.Task) error // is called when a side input is opened
}

func newJoinInputs(t testing.TB, r *rand.Rand, left, right, keys int) *joinInputs {
	b := &joinInputs{open: func(*exec.Task) error { return nil }}
	var errs [3]error
	b.lc, errs[0] = batch.CodecOf[batch.KV[float64, string]]()
	b.rc, errs[1] = batch.CodecOf[batch.KV[float64, string]]()
	b.keyer, errs[2] = batch.KeyerOf[float64]()
	if err := errors.Join(errs[:]...); err != nil {
		t.Fatal(err)
	}
	key := func() float64 {
		switch k := r.IntN(keys); k {
		case 0:
			return math.Copysign(0, float64(r.IntN(2)-1))
		case 1:
			return math.NaN()
		default:
			return float64(k)
		}
	}
	for i := range left {
		b.left = append(b.left, batch.KV[float64, string]{Key: key(), Value: strings.Repeat("v", r.IntN(400)) + fmt.Sprint(i)})
	}
	for i := range right {
		b.right = append(b.right, batch.KV[float64, string]{Key: key(), Value: strings.Repeat("w", r.IntN(400)) + fmt.Sprint(i)})
	}
	return b
}

// naive returns the sorted results of a join, by nested loops.
func (b *joinInputs) naive(kind string) (out []string) {
	canonical := func(k float64) string { return fmt.Sprint(k + 0) }
	left, right := map[string]bool{}, map[string][]string{}
	for _, r := range b.right {
		right[canonical(r.Key)] = append(right[canonical(r.Key)], r.Value)
	}
	for _, l := range b.left {
		left[canonical(l.Key)] = true
		matches := right[canonical(l.Key)]
		if kind != "semi" && kind != "anti" {
			for _, w := range matches {
				out = append(out, fmt.Sprint(l.Key, l.Value, w))
			}
		}
		if matched := len(matches) > 0; matched && kind == "semi" || !matched && (kind == "anti" || kind == "left" || kind == "full") {
			out = append(out, fmt.Sprint(l.Key, l.Value))
		}
	}
	for _, r := range b.right {
		if (kind == "right" || kind == "full") && !left[canonical(r.Key)] {
			out = append(out, fmt.Sprint(r.Key, "right", r.Value))
		}
	}
	slices.Sort(out)
	return out
}

// join returns the sorted results of a Join, which stops after the given number of results.
func (b *joinInputs) join(t *exec.Task, kind string, batchRows, wanted int) ([]string, error) {
	var out []string
	j := b.of(kind, func(s string) bool {
		out = append(out, s)
		return len(out) < wanted
	})
	err := j.Run(t, optest.NewSource(optest.Arriving(t), b.lc, b.left, batchRows),
		optest.NewSource(optest.Arriving(t), b.rc, b.right, batchRows))
	slices.Sort(out)
	return out, err
}

// of returns a join of a kind that passes its results to add.
func (b *joinInputs) of(kind string, add func(string) bool) *JoinOf[float64, string] {
	j := &JoinOf[float64, string]{Codec: b.lc}
	pair := func(k *float64, v, w *string) bool { return add(fmt.Sprint(*k, *v, *w)) }
	left := func(k float64, v string) bool { return add(fmt.Sprint(k, v)) }
	right := func(k float64, w string) bool { return add(fmt.Sprint(k, "right", w)) }
	switch kind {
	case "inner":
		j.Pair = pair
	case "left":
		j.Pair, j.LeftAlone = pair, left
	case "right":
		j.Pair, j.RightAlone = pair, right
	case "full":
		j.Pair, j.LeftAlone, j.RightAlone = pair, left, right
	case "semi":
		j.Matched = left
	case "anti":
		j.LeftAlone = left
	}
	return j
}

// joinShare is little memory for a join. There is still room for reading two runs of each input, which takes about 350 KiB per
// run.
const joinShare = 1600 << 10

var joinKinds = []string{"inner", "left", "right", "full", "semi", "anti"}

// TestJoin compares all kinds of joins with nested loops, with a share for a few batches and with a share for all.
func TestJoin(t *testing.T) {
	for _, share := range []int64{joinShare, 1 << 30} {
		spilled := 0
		optest.CheckFraction(t, 3, func() bool { return spilled > 0 || share == 1<<30 }, func(rt *rapid.T) {
			r := rand.New(rand.NewPCG(rapid.Uint64().Draw(rt, "seed"), 0))
			sizes, keys := []int{300, 0, 1, 40}, rapid.SampledFrom([]int{3, 3000, 1, 100_000}).Draw(rt, "keys")
			if keys > 3 && share < 1<<30 {
				sizes = []int{15_000, 15_000, 0, 40} // often neither input fits into the share
			}
			side := rapid.SampledFrom(sizes)
			b := newJoinInputs(t, r, side.Draw(rt, "left"), side.Draw(rt, "right"), keys)
			kind := rapid.SampledFrom(joinKinds).Draw(rt, "kind")
			batchRows := rapid.IntRange(1, 50).Draw(rt, "batchRows")
			want := b.naive(kind)
			mem := memory.NewCheckedAllocator(memory.NewGoAllocator())
			spill := &optest.MemorySpill{}
			task := &exec.Task{Spill: spill, Memory: mem}
			err := optest.RunOnCoroutine(t, task, share, func(task *exec.Task) error {
				got, err := b.join(task, kind, batchRows, math.MaxInt)
				if err == nil && !slices.Equal(got, want) {
					rt.Errorf("%d records, want %d: %.200q, want %.200q", len(got), len(want), got, want)
				}
				return err
			})
			if err != nil {
				rt.Fatal(err)
			}
			// A join in memory stops reading once no record can change its results.
			all, mayStop := int64(len(b.left)+len(b.right)), spill.Runs == 0 && (len(b.left)*len(b.right) == 0 || kind == "semi" || kind == "anti")
			if in, told := task.Metrics().RowsIn, task.Progress.Rows.Load(); in > all || in < all && !mayStop || told != in {
				rt.Errorf("%d rows are counted for %d and %d, %d in the progress", in, len(b.left), len(b.right), told)
			}
			spilled += spill.Runs
			spill.Close()
			mem.AssertSize(t, 0)
		})
		if (spilled > 0) != (share < 1<<30) {
			t.Errorf("with a share of %d bytes there were %d spilled runs", share, spilled)
		}
	}
}

// TestJoinStops stops each kind of join early, in memory and on disk. It must release what it holds.
func TestJoinStops(t *testing.T) {
	b := newJoinInputs(t, rand.New(rand.NewPCG(1, 1)), 8000, 20_000, 40_000)
	for _, kind := range joinKinds {
		for _, share := range []int64{joinShare, 1 << 30} {
			for _, wanted := range []int{1, 100} {
				err := optest.RunOnCoroutine(t, &exec.Task{}, share, func(task *exec.Task) error {
					if got, err := b.join(task, kind, 50, wanted); err != nil || len(got) != wanted {
						return fmt.Errorf("%s join: %d records of %d, error %w", kind, len(got), wanted, err)
					}
					return nil
				})
				if err != nil {
					t.Error(err)
				}
			}
		}
	}
}

// TestJoinFails makes calls of the spill fail, one at a time. No failure may be taken for the end of an input, not even while the
// records of one key are spilled for both inputs.
func TestJoinFails(t *testing.T) {
	b := newJoinInputs(t, rand.New(rand.NewPCG(1, 1)), 9000, 9000, 10_000)
	for i := range b.left[:60] {
		b.left[i].Key = 7
	}
	for i := range b.right {
		b.right[i].Key = float64(i % 2 * 7)
	}
	want := len(b.naive("inner"))
	for at, spill := range optest.FailingSpills(t) {
		pairs := 0
		err := optest.RunOnCoroutine(t, &exec.Task{Spill: spill}, joinShare, func(task *exec.Task) error {
			j := JoinOf[float64, string]{Codec: b.lc, Pair: func(*float64, *string, *string) bool { pairs++; return true }}
			return j.Run(task, optest.NewSource(optest.Arriving(task), b.lc, b.left, 50), optest.NewSource(optest.Arriving(task), b.rc, b.right, 50))
		})
		if spill.Calls < at { // no call has failed
			if spill.Calls < 19 || err != nil || pairs != want {
				t.Fatalf("without a failure: %d calls, %d pairs of %d, error %v", spill.Calls, pairs, want, err)
			}
			continue
		}
		if !errors.Is(err, optest.ErrInjected) && pairs != want { // closing a run may fail after everything was read
			t.Errorf("call %d failed: error %v after %d pairs", at, err, pairs)
		}
		spill.Close()
	}
}

// TestJoinLists joins records whose values are lists. Their elements are Go values, not views of a batch.
func TestJoinLists(t *testing.T) {
	type kv = batch.KV[int64, []int64]
	codec, err := batch.CodecOf[kv]()
	if err != nil {
		t.Fatal(err)
	}
	var rows []kv
	for i := range int64(300) {
		rows = append(rows, kv{Key: i % 7, Value: []int64{i, -i}})
	}
	pairs := map[[2]int64]int{}
	optest.OnCoroutine(t, func(task *exec.Task) error {
		j := JoinOf[int64, []int64]{Codec: codec, Pair: func(key *int64, left, right *[]int64) bool {
			k, v, w := *key, *left, *right
			if v[0]%7 != k || w[0]%7 != k || v[0] != -v[1] || w[0] != -w[1] {
				t.Errorf("a pair of key %d: %v and %v", k, v, w)
			}
			pairs[[2]int64{v[0], w[0]}]++
			return true
		}}
		return j.Run(task, optest.NewSource(optest.Arriving(task), codec, rows, 50), optest.NewSource(optest.Arriving(task), codec, rows, 60))
	})
	want := 0
	for i := range rows {
		for j := range rows {
			if rows[i].Key == rows[j].Key {
				want++
			}
		}
	}
	if len(pairs) != want {
		t.Errorf("%d different pairs, want %d", len(pairs), want)
	}
}

// TestJoinHotKeys has a key whose records do not fit into the share on either side, beside a hot key of each side alone, and rare ones.
func TestJoinHotKeys(t *testing.T) {
	b := newJoinInputs(t, rand.New(rand.NewPCG(1, 1)), 400, 400, 200)
	for i := range 120 {
		large := strings.Repeat("x", 8<<10)
		b.left = append(b.left, batch.KV[float64, string]{Key: 7, Value: fmt.Sprint("l", i, large)}, batch.KV[float64, string]{Key: -1, Value: large})
		b.right = append(b.right, batch.KV[float64, string]{Key: 7, Value: fmt.Sprint("r", i, large)}, batch.KV[float64, string]{Key: -2, Value: large})
	}
	short := *b // the expected results, without the bulk of the values
	short.left, short.right = slices.Clone(b.left), slices.Clone(b.right)
	trim := func(v string) string { return v[:min(len(v), 500)] }
	for i := range short.left {
		short.left[i].Value, short.right[i].Value = trim(short.left[i].Value), trim(short.right[i].Value)
	}
	for _, kind := range joinKinds {
		var got []string
		j := b.of(kind, func(s string) bool { got = append(got, s); return true })
		if pair := j.Pair; pair != nil {
			j.Pair = func(k *float64, v, w *string) bool { return pair(k, new(trim(*v)), new(trim(*w))) }
		}
		for _, alone := range []*func(float64, string) bool{&j.Matched, &j.LeftAlone, &j.RightAlone} {
			if f := *alone; f != nil {
				*alone = func(k float64, v string) bool { return f(k, trim(v)) }
			}
		}
		spill := &optest.MemorySpill{}
		task := &exec.Task{Spill: spill}
		err := optest.RunOnCoroutine(t, task, joinShare, func(task *exec.Task) error {
			return j.Run(task, optest.NewSource(optest.Arriving(task), b.lc, b.left, 5),
				optest.NewSource(optest.Arriving(task), b.rc, b.right, 5))
		})
		slices.Sort(got)
		if want := short.naive(kind); err != nil || !slices.Equal(got, want) {
			t.Errorf("%s join: %d records, want %d; error %v", kind, len(got), len(want), err)
		}
		if in := task.Metrics().RowsIn; in != int64(len(b.left)+len(b.right)) || spill.Open() > 0 || kind == "inner" && spill.Read <= spill.Rows {
			t.Errorf("%s join: %d rows are counted, %d runs are open; %d rows were spilled and %d read", kind, in, spill.Open(), spill.Rows, spill.Read)
		}
	}
}

func TestWork(t *testing.T) {
	optest.CheckWork(t, map[string]optest.WorkOperator{"semi": selfJoinWork, "outer": outerJoinWork})
}

// selfJoinWork has the same rows on both sides, so a hot key is too large in both. Each left row has a match.
func selfJoinWork(t *exec.Task, rows []optest.WorkRow, _ *optest.Work) (in, out int, err error) {
	codec := optest.NormalisedCodec[string, int64]()
	j := JoinOf[string, int64]{Codec: codec, Matched: func(string, int64) bool { out++; return true }}
	err = j.Run(t, optest.WorkSource(t, rows), optest.WorkSource(t, rows))
	return 2 * len(rows), out, err
}

// outerJoinWork has no key on both sides, so each side has a hot key of its own.
func outerJoinWork(t *exec.Task, rows []optest.WorkRow, _ *optest.Work) (in, out int, err error) {
	others := make([]optest.WorkRow, len(rows))
	for i, r := range rows {
		others[i].Key = r.Key + "x"
	}
	codec, alone := optest.NormalisedCodec[string, int64](), func(string, int64) bool { out++; return true }
	j := JoinOf[string, int64]{
		Codec: codec, LeftAlone: alone, RightAlone: alone, Pair: func(*string, *int64, *int64) bool { return false },
	}
	err = j.Run(t, optest.WorkSource(t, rows), optest.WorkSource(t, others))
	return 2 * len(rows), out / 2, err
}
