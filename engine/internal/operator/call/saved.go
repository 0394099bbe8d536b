package call

import (
	"io"
	"reflect"
	"slices"
	"time"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/engine/coro"
	"fletch/engine/exec"
	"fletch/engine/internal/operator/group"
	"fletch/engine/internal/operator/keyed"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/gather"
)

// savedHead is the beginning of a record of savedType.
type savedHead struct {
	Key  string    `fletch:"key"`
	Time time.Time `fletch:"time"`
}

// savedType returns the type of a saved result: see docs/format/saved.md.
func savedType(request, result reflect.Type) reflect.Type {
	head := slices.Collect(reflect.TypeFor[savedHead]().Fields())
	return reflect.StructOf(append(head,
		reflect.StructField{Name: "Request", Type: request, Tag: `fletch:"request"`}, reflect.StructField{Name: "Result", Type: result, Tag: `fletch:"result"`}))
}

// segmentBytes returns how many bytes of results a task collects for one file. Writing it takes about three times as much.
func (x *callTask) segmentBytes() int { return int(min(max(x.task.Share.Sure()/8, 256<<10), 8<<20)) }

// openSaved returns the task's saved results, or nil if none are saved.
func (x *callTask) openSaved() (exec.SavedStore, error) {
	if x.spec.Saved == "" {
		return nil, nil
	}
	t := x.task
	spec := exec.SavedSpec{
		Root: x.spec.Saved, Name: x.Name, Version: x.Version, Schema: x.saved.Schema(), First: x.keys.first, Last: x.keys.last, SegmentBytes: x.segmentBytes(),
		Warn: func(text string) { t.Warnings.Add(x.Node, text) },
	}
	if x.MaxAge > 0 {
		spec.MaxAge, spec.Submitted = x.MaxAge, x.Submitted()
	}
	return coro.Await(t.Coroutine, coro.Go(t.Coroutine, func() (exec.SavedStore, error) { return t.OpenSaved(t.Context, spec) }))
}

// reuse passes on the saved results of the requests of src, and adds the other requests to the backlog. Store may be nil.
func (x *callTask) reuse(src exec.Source, store exec.SavedStore, todo *backlog) error {
	key := []batch.KeyField{{Type: reflect.TypeFor[string]()}}
	g := &group.Operator{Node: x.Node, Out: x.Requests, Ordered: true, Call: func(*exec.Feed) func(unsafe.Pointer, group.Values, group.Values) {
		return x.reuser(todo)
	}}
	savedKV, err := exec.TypeOf(asKV(slices.Collect(x.saved.Type.Fields())))
	if err != nil {
		return err
	}
	for _, typ := range []*exec.Type{x.Requests, savedKV} {
		side, err := keyed.NewSide(typ, key, nil)
		if err != nil {
			return err
		}
		g.In = append(g.In, side)
	}
	if store == nil {
		return g.Run(x.task, exec.Stream{}, src)
	}
	x.task.Share.Must(keyFilterBits / 8)
	wanted := newKeyFilter(x.keys)
	saved := &savedSource{task: x.task, store: store, wanted: wanted, schema: savedKV.Schema()}
	defer saved.Close()
	return g.Run(x.task, exec.Stream{}, &notingSource{src, wanted}, saved)
}

// reuser returns the function that gets the requests of a key with its saved results.
func (x *callTask) reuser(todo *backlog) func(key unsafe.Pointer, requests, saved group.Values) {
	t, answers, request := x.task, newSavedAnswers(x), x.Requests.Make(1).First
	return func(at unsafe.Pointer, requests, saved group.Values) {
		key, first := *(*string)(at), true
		if saved.Exists() {
			answers.load(key, saved)
		}
		if !requests.Exists() {
			return
		}
		result := answers.find(key)
		requests.Each(func(value unsafe.Pointer) bool {
			switch number := x.numbers.of((*requestHead)(recordOf(value))); {
			case t.HasQuarantined() && t.Skips(exec.IDOf([]byte(key))):
				t.Progress.Calls.Failed.Add(1)
				t.Records++
			case result != nil:
				if first {
					x.shared.begun.Add(1)
				}
				t.Progress.Calls.Reused.Add(1)
				x.pass(outcome{number: number, first: first, earlier: true, result: result})
				first = false
			default:
				x.Requests.Copy(request, recordOf(value))
				*(*requestHead)(request) = requestHead{Key: key, Row: number}
				todo.encoder.Add(request)
			}
			return true
		})
	}
}

// keyFilterBits is the size of a keyFilter. It drops most saved results as long as a task has less than a million requests.
const keyFilterBits = 1 << 22

// keyFilter tells which parts of a range have keys. Its bits are in the order of the keys, which are hashes.
type keyFilter struct {
	keys  keyRange
	width uint64 // keys for each bit
	bits  []uint64
}

func newKeyFilter(keys keyRange) *keyFilter {
	return &keyFilter{keys, (keys.last-keys.first)/keyFilterBits + 1, make([]uint64, keyFilterBits/64)}
}

func (f *keyFilter) add(key uint64) {
	if key >= f.keys.first && key <= f.keys.last {
		bit := (key - f.keys.first) / f.width
		f.bits[bit/64] |= 1 << (bit % 64)
	}
}

// overlaps reports whether a key from first to last may have been added.
func (f *keyFilter) overlaps(first, last uint64) bool {
	if first, last = max(first, f.keys.first), min(last, f.keys.last); first > last {
		return false
	}
	to := (last - f.keys.first) / f.width
	for bit := (first - f.keys.first) / f.width; bit <= to; bit = bit/64*64 + 64 {
		word := f.bits[bit/64] >> (bit % 64)
		if to/64 == bit/64 {
			word &= 2<<(to-bit) - 1
		}
		if word != 0 {
			return true
		}
	}
	return false
}

// eachKey calls f with the beginning of each key in the first column of a batch.
func eachKey(rec arrow.Record, f func(row int, key uint64)) {
	keys := rec.Column(0).(*array.String)
	for row := range keys.Len() {
		if key, ok := keyPrefix(keys.Value(row)); ok {
			f(row, key)
		}
	}
}

// notingSource adds the keys of its requests to a filter.
type notingSource struct {
	exec.Source
	keys *keyFilter
}

func (s *notingSource) Next() (arrow.Record, error) {
	rec, err := s.Source.Next()
	if err == nil {
		eachKey(rec, func(_ int, key uint64) { s.keys.add(key) })
	}
	return rec, err
}

// savedSource yields the saved results that pass a filter. The filter is complete before the first call of Next.
type savedSource struct {
	task   *exec.Task
	store  exec.SavedStore
	wanted *keyFilter
	schema *arrow.Schema    // of its batches: see asKV
	reader exec.SavedReader // nil before the first call of Next
	rows   []uint32
}

func (s *savedSource) Next() (arrow.Record, error) {
	t := s.task
	for {
		// Join, because Close must not overtake the reader. The reader stops when the attempt's context ends.
		rec, err := coro.Join(t.Coroutine, coro.Go(t.Coroutine, s.read))
		if err != nil {
			return nil, err
		}
		t.Alive()
		s.rows = s.rows[:0]
		eachKey(rec, func(row int, key uint64) {
			if s.wanted.overlaps(key, key) {
				s.rows = append(s.rows, uint32(row))
			}
		})
		if len(s.rows) > 0 {
			defer rec.Release()
			t.CountRows(-len(s.rows)) // the reader will count them, but they are not the stage's input
			return s.copyRows(rec)
		}
		rec.Release()
	}
}

// copyRows returns the wanted rows of a batch. The copy does not keep the rest of their file in memory.
func (s *savedSource) copyRows(rec arrow.Record) (arrow.Record, error) {
	flat, err := gather.Rows(rec, s.rows)
	if err != nil {
		return nil, err
	}
	defer flat.Release()
	var fields []arrow.ArrayData
	for _, column := range flat.Columns()[1:] {
		fields = append(fields, column.Data())
	}
	data := array.NewData(s.schema.Field(1).Type, len(s.rows), []*memory.Buffer{nil}, fields, 0, 0)
	defer data.Release()
	values := array.MakeFromData(data)
	defer values.Release()
	return array.NewRecord(s.schema, []arrow.Array{flat.Column(0), values}, flat.NumRows()), nil
}

func (s *savedSource) read() (arrow.Record, error) {
	if s.reader == nil {
		if !s.wanted.overlaps(s.wanted.keys.first, s.wanted.keys.last) {
			return nil, io.EOF
		}
		s.reader = s.store.Read(s.task.Context, s.wanted.overlaps)
	}
	return s.reader.Next()
}

func (s *savedSource) Position(int) string { return "of the saved results" }

func (s *savedSource) Close() error {
	if s.reader != nil {
		s.reader.Close()
	}
	return nil
}
