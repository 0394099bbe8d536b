package join

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/engine/exec"
	"fletch/engine/internal/operator/keyed"
	"fletch/engine/internal/operator/optest"
	"fletch/internal/base/data/batch"
)

// item has a key of each kind. All follow from one number.
type item struct {
	ID                 int64
	Dense              int32
	Sparse             int64
	Unsigned           uint64
	Low                int8
	Text               string
	Maybe, MaybeSparse batch.Optional[int64]
	MaybeText          batch.Optional[string]
	Padding            string
}

// listedItem has its keys at other offsets, and a list with its ID.
type listedItem struct {
	List []int64
	Item item
}

// itemKeys has the fields of each kind of key. Of an Optional, the value inside is meant.
var itemKeys = [][]string{
	{"Dense"}, {"Sparse"}, {"Unsigned"}, {"Text"}, {"Low", "Text"}, {"Maybe"}, {"MaybeSparse"}, {"MaybeText"}, {"MaybeText", "Maybe"},
}

// newItem returns the item of a number. Some of its Optionals are empty, but keep a value that others match. The number 0 has zero values,
// as empty Optionals have after a shuffle.
func newItem(r *rand.Rand, id, k int, padding string) item {
	text, sparse := strings.Repeat("k", k&1*20)+strings.TrimPrefix(fmt.Sprint(k), "0"), int64(k)*0x1234567890abcdf
	return item{
		ID: int64(id), Dense: int32(k), Sparse: sparse, Unsigned: 1<<63 + 1000 + uint64(k), Low: int8(k % 3), Text: text, Padding: padding,
		Maybe:       batch.Optional[int64]{Value: int64(k), Valid: r.IntN(5) > 0},
		MaybeSparse: batch.Optional[int64]{Value: sparse, Valid: r.IntN(5) > 0},
		MaybeText:   batch.Optional[string]{Value: text, Valid: r.IntN(5) > 0},
	}
}

// items is an input of a join.
type items struct {
	*keyed.Side
	all    []item
	key    []string
	listed bool

	residual func(left, right int64) bool // of the left input: a further condition on the IDs; may be nil
}

// drawItems returns n items whose numbers are between -n and n. These are different and in order, different, or any.
func drawItems(r *rand.Rand, key []string, n int, padding string) *items {
	numbers := r.Perm(2 * n)[:n]
	switch r.IntN(3) {
	case 0:
		slices.Sort(numbers)
	case 1:
		for i := range numbers {
			numbers[i] = n + numbers[i]/4 - n/4
		}
	}
	in := &items{key: key, listed: r.IntN(3) == 0}
	for i, k := range numbers {
		in.all = append(in.all, newItem(r, i, k-n, padding))
	}
	typ, base := optest.TypeFor[item](), uintptr(0)
	if in.listed {
		typ, base = optest.TypeFor[listedItem](), unsafe.Offsetof(listedItem{}.Item)
	}
	var fields []batch.KeyField
	var valid []uintptr
	for _, name := range key {
		f, _ := reflect.TypeFor[item]().FieldByName(name)
		if f.Type.Kind() == reflect.Struct {
			value, _ := f.Type.FieldByName("Value")
			flag, _ := f.Type.FieldByName("Valid")
			valid = append(valid, base+f.Offset+flag.Offset)
			f.Offset, f.Type = f.Offset+value.Offset, value.Type
		}
		fields = append(fields, batch.KeyField{Offset: base + f.Offset, Type: f.Type})
	}
	in.Side = optest.Must(keyed.NewSide(typ, fields, valid))
	return in
}

// keys returns a number for the key of each item, or 0 if it has none. It adds new keys to known.
func (in *items) keys(known map[[2]any]int) []int {
	numbers := make([]int, len(in.all))
	for i := range in.all {
		key, valid := [2]any{}, true
		for k, name := range in.key {
			v := reflect.ValueOf(&in.all[i]).Elem().FieldByName(name)
			if v.Kind() == reflect.Struct {
				v, valid = v.FieldByName("Value"), valid && v.FieldByName("Valid").Bool()
			}
			key[k] = v.Interface()
		}
		if valid {
			known[key] = cmp.Or(known[key], len(known)+1)
			numbers[i] = known[key]
		}
	}
	return numbers
}

func withLists(all []item) (out []listedItem) {
	for _, it := range all {
		out = append(out, listedItem{[]int64{it.ID}, it})
	}
	return out
}

// source returns the items for which keep is true, or all if it is nil.
func (in *items) source(mem memory.Allocator, keep func(rec unsafe.Pointer) bool) exec.Source {
	some := slices.DeleteFunc(withLists(in.all), func(l listedItem) bool {
		if in.listed {
			return keep != nil && !keep(unsafe.Pointer(&l))
		}
		return keep != nil && !keep(unsafe.Pointer(&l.Item))
	})
	batchRows := 300
	if len(some) > 0 && some[len(some)-1].Item.Padding != "" {
		batchRows = 10
	}
	if in.listed {
		return optest.NewSource(mem, optest.CodecOf[listedItem](), some, batchRows)
	}
	flat := make([]item, len(some))
	for i := range some {
		flat[i] = some[i].Item
	}
	return optest.NewSource(mem, optest.CodecOf[item](), flat, batchRows)
}

// send feeds the items to a stream as a function of the stage would, with the values of their empty Optionals.
func (in *items) send(to exec.Stream) {
	if in.listed {
		optest.Send(to, withLists(in.all)...)
	} else {
		optest.Send(to, in.all...)
	}
}

// id returns the ID of a record, or -1 for nil. It returns -2 if the record is not that of its ID.
func (in *items) id(rec unsafe.Pointer) int64 {
	if rec == nil {
		return -1
	}
	if in.listed {
		l := (*listedItem)(rec)
		if rec = unsafe.Pointer(&l.Item); len(l.List) != 1 || l.List[0] != l.Item.ID {
			return -2
		}
	}
	got := (*item)(rec)
	if want := &in.all[got.ID]; got.Sparse != want.Sparse || got.Text != want.Text || len(got.Padding) != len(want.Padding) {
		return -2
	}
	return got.ID
}

// asSideInput makes the items the side input of a task, in 5 partitions.
func (in *items) asSideInput(t *exec.Task) {
	t.Program()[0].Inputs, t.Partitions = []int{7, 8}, func(int) int { return 5 }
	t.SideInput = func(_, lo, hi int) (exec.Source, error) {
		return in.source(memory.DefaultAllocator, func(rec unsafe.Pointer) bool {
			p := int(batch.Partition(batch.HashBytes(in.RowKeyer.Append(nil, rec)), 5))
			return lo <= p && p < hi
		}), nil
	}
}

// idPair is a result of a join of items.
type idPair struct{ Left, Right int64 }

func compareIDs(a, b idPair) int {
	return cmp.Or(cmp.Compare(a.Left, b.Left), cmp.Compare(a.Right, b.Right))
}

// joinItems returns a join of a kind, and the stream that adds its results to got.
func joinItems(kind string, in [2]*items, got *[]idPair) (*Operator, exec.Stream) {
	l, r := in[leftSide], in[rightSide]
	j := &Operator{
		In: [2]*keyed.Side{l.Side, r.Side}, Out: l.Type, Pairs: kind != "semi" && kind != "anti", Matched: kind == "semi",
		Alone: [2]bool{kind == "left" || kind == "full" || kind == "anti", kind == "right" || kind == "full"},
	}
	if l.residual != nil {
		j.Residual = func(left, right unsafe.Pointer) bool { return l.residual(l.id(left), r.id(right)) }
	}
	if !j.Pairs {
		return j, exec.Stream{Consume: func(v exec.Vector) bool {
			for i := range v.Rows {
				*got = append(*got, idPair{l.id(l.Type.Values(v.First).At(i)), -1})
			}
			return true
		}}
	}
	j.Out, j.Result = optest.TypeFor[idPair](), func(out, left, right unsafe.Pointer) { *(*idPair)(out) = idPair{l.id(left), r.id(right)} }
	return j, optest.Consuming(func(p idPair) bool { *got = append(*got, p); return true })
}

// nestedLoops returns the sorted results of each kind of join.
func nestedLoops(in [2]*items) map[string][]idPair {
	known := map[[2]any]int{}
	left, right := in[leftSide].keys(known), in[rightSide].keys(known)
	var pairs, matched, leftAlone, rightAlone []idPair
	residual, paired := in[leftSide].residual, make([]bool, len(right))
	for l, key := range left {
		before := len(pairs)
		for r, other := range right {
			if key != 0 && key == other && (residual == nil || residual(int64(l), int64(r))) {
				pairs, paired[r] = append(pairs, idPair{int64(l), int64(r)}), true
			}
		}
		if len(pairs) > before {
			matched = append(matched, idPair{int64(l), -1})
		} else {
			leftAlone = append(leftAlone, idPair{int64(l), -1})
		}
	}
	for r := range right {
		if !paired[r] {
			rightAlone = append(rightAlone, idPair{-1, int64(r)})
		}
	}
	all := map[string][]idPair{
		"inner": pairs, "semi": matched, "anti": leftAlone,
		"left": slices.Concat(pairs, leftAlone), "right": slices.Concat(pairs, rightAlone), "full": slices.Concat(pairs, leftAlone, rightAlone),
	}
	for _, results := range all {
		slices.SortFunc(results, compareIDs)
	}
	return all
}

// TestLookupOfEqualKeys has keys with integers that make no difference. A lookup must not drop a record because of these.
func TestLookupOfEqualKeys(t *testing.T) {
	type hidden struct {
		Cache int64 `fletch:"-"`
		N     int64
	}
	type nested struct{ Both [2]batch.Optional[int32] }
	equalKeys(t, batch.Optional[int64]{}, batch.Optional[int64]{Value: 5})
	equalKeys(t, hidden{0, 1}, hidden{5, 1})
	equalKeys(t, nested{}, nested{[2]batch.Optional[int32]{{Value: 5}, {Value: 6}}})
}

func equalKeys[K any](t *testing.T, held, streamed K) {
	t.Helper()
	type kv = batch.KV[K, int64]
	matches := 0
	j := JoinOf[K, int64]{Codec: optest.CodecOf[kv](), Matched: func(K, int64) bool { matches++; return true }}
	optest.OnCoroutine(t, func(task *exec.Task) error {
		task.SideInput = func(_, _, _ int) (exec.Source, error) {
			return optest.NewSource(memory.DefaultAllocator, j.Codec, []kv{{Key: held}}, 1), nil
		}
		optest.Send(j.probe(task, leftSide), kv{Key: streamed})
		return nil
	})
	if matches != 1 {
		t.Errorf("%+v has %d matches with %+v", streamed, matches, held)
	}
}

// joinWay is one of the ways in which a join runs.
type joinWay struct {
	name    string
	rows    [2]int
	padding int // of each record; with it, no input fits into joinShare
	hot     bool
	lookup  bool
}

// TestJoinKeys compares each kind of join with nested loops, for each kind of key and in each way.
func TestJoinKeys(t *testing.T) {
	optest.CollectRarely(t)
	for _, way := range []joinWay{
		{name: "left in memory", rows: [2]int{400, 1200}},
		{name: "right in memory", rows: [2]int{1200, 400}},
		{name: "empty left", rows: [2]int{0, 300}},
		{name: "empty right", rows: [2]int{300, 0}},
		{name: "spilled", rows: [2]int{280, 280}, padding: 3 << 10},
		{name: "chunks", rows: [2]int{120, 120}, padding: 12 << 10, hot: true},
		{name: "lookup", rows: [2]int{600, 600}, lookup: true},
		{name: "lookup that few match", rows: [2]int{1500, 100}, lookup: true},
		{name: "empty lookup", rows: [2]int{300, 0}, lookup: true},
		{name: "lookup without memory", rows: [2]int{200, 200}, padding: 3 << 10, lookup: true},
	} {
		t.Run(way.name, func(t *testing.T) {
			r := rand.New(rand.NewPCG(1, uint64(len(way.name))))
			for _, key := range itemKeys {
				way.check(t, r, key, nil)
			}
			for _, key := range [][]string{{"Dense"}, {"Maybe"}, {"MaybeText"}} {
				way.check(t, r, key, func(left, right int64) bool { return left%5 < right%4 })
			}
		})
	}
}

func (w joinWay) check(t *testing.T, r *rand.Rand, key []string, residual func(left, right int64) bool) {
	var in [2]*items
	share, padding := int64(1<<30), strings.Repeat("-", w.padding)
	if w.padding > 0 {
		share = joinShare
	}
	for side := range in {
		in[side] = drawItems(r, key, w.rows[side], padding)
		for i := 20; i < w.rows[side] && w.hot; i++ {
			in[side].all[i] = newItem(r, i, 0, padding)
		}
	}
	in[leftSide].residual = residual
	want := nestedLoops(in)
	for _, kind := range joinKinds {
		var got []idPair
		j, to := joinItems(kind, in, &got)
		held := []int{-1}
		if w.lookup {
			held = j.Lookups()
		}
		for _, side := range held {
			got = nil
			spill := &optest.MemorySpill{}
			err := optest.AttemptOf(t, spill, share, new(int), func(task *exec.Task) error {
				if !w.lookup {
					return j.Run(task, in[leftSide].source(optest.Arriving(task), nil), in[rightSide].source(optest.Arriving(task), nil), to)
				}
				in[side].asSideInput(task)
				s := j.Probe(task, 1-side, to)
				in[1-side].send(s)
				return s.Finish()
			})
			if slices.SortFunc(got, compareIDs); err != nil || !slices.Equal(got, want[kind]) {
				t.Errorf("%s join by %v: %d results, want %d; error %v", kind, key, len(got), len(want[kind]), err)
			}
			if (spill.Runs > 0) != (w.padding > 0) || w.hot && kind == "inner" && spill.Read <= spill.Rows {
				t.Errorf("%s join by %v: %d rows were spilled and %d read", kind, key, spill.Rows, spill.Read)
			}
		}
	}
}
