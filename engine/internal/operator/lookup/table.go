package lookup

import (
	"fmt"
	"reflect"
	"sync"
	"unsafe"

	"fletch/engine/exec"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/clone"
	"fletch/internal/base/data/layout"
	"fletch/internal/base/data/zerocopy"
	"fletch/internal/base/text/units"
)

// Table is a side input with an index. It does not change once it is built, so it is safe for concurrent use.
type Table struct {
	// IsPlain is set if keys need not be encoded, and values need not be copied. FindPlain then replaces a Search.
	IsPlain bool

	index    index
	values   layout.Values // of the records
	keyer    batch.RowKeyer
	clone    clone.Func // nil if values need no copy
	searches sync.Pool
	bytes    int64
}

// FindPlain returns the address of the value of a key, or nil.
func (x *Table) FindPlain(key unsafe.Pointer) unsafe.Pointer { return x.find(x.index.keys.plain(key)) }

func (x *Table) find(key string) unsafe.Pointer {
	if number, ok := x.index.find(key); ok {
		return x.values.At(number)
	}
	return nil
}

// Search has the buffers with which one goroutine finds a key. They are on the heap, because the codecs of keys and
// values would make variables escape.
type Search struct {
	// Key is where the caller stores the key for Find.
	Key unsafe.Pointer

	table     *Table
	encoded   []byte
	valueType *layout.Layout
	copied    unsafe.Pointer
}

// NewSearch returns a search, which the caller closes.
func (x *Table) NewSearch() *Search { return x.searches.Get().(*Search) }

// Find returns the address of the value of Key, or nil. The caller copies the value before Close, and then owns what
// it points to.
func (s *Search) Find() unsafe.Pointer {
	x := s.table
	var value unsafe.Pointer
	if x.index.keys.arePlain() {
		value = x.FindPlain(s.Key)
	} else {
		s.encoded = x.keyer.Append(s.encoded[:0], s.Key)
		value = x.find(zerocopy.String(s.encoded))
	}
	if value == nil || x.clone == nil {
		return value
	}
	s.valueType.Copy(s.copied, value)
	x.clone(s.copied)
	return s.copied
}

// Close keeps the buffers for another search.
func (s *Search) Close() { s.table.searches.Put(s) }

// build reads a table, and calls takeShared with its memory.
func (o *Operator) build(t *exec.Task, takeShared func(bytes int64)) (*Table, error) {
	key, value := o.Pairs.Type.Field(0), o.Pairs.Type.Field(1)
	keyer, err := batch.RowKeyerOf(key.Type)
	if err != nil {
		return nil, err
	}
	x := &Table{keyer: keyer, clone: clone.Of(value.Type)}
	keyType, valueType := layout.Of(key.Type), layout.Of(value.Type)
	x.searches.New = func() any {
		return &Search{Key: keyType.Make(1).First, table: x, valueType: valueType, copied: valueType.Make(1).First}
	}
	take := func(bytes int64) error {
		t.Advance()
		x.bytes += bytes
		if err := checkSize(t, x.bytes); err != nil {
			return err
		}
		takeShared(bytes)
		return nil
	}
	records, err := exec.ReadWhole(t, o.Exchange, o.Pairs, take)
	if err != nil {
		return nil, err
	}
	if err := take(indexBytes * int64(records.Len)); err != nil {
		return nil, err
	}
	pairs := o.Pairs.Values(records.First)
	x.values = pairs.Field(value.Offset)
	x.index = newIndex(newKeys(pairs, key.Type, keyer.Exact()), records.Len)
	x.IsPlain = x.index.keys.arePlain() && x.clone == nil
	if err := o.addKeys(t, x, pairs, records.Len); err != nil {
		return nil, err
	}
	return x, take(x.index.keys.bytes())
}

// addKeys fills the index.
func (o *Operator) addKeys(t *exec.Task, x *Table, pairs layout.Values, n int) error {
	field := func(record, index int) any {
		return reflect.NewAt(o.Pairs.Type, pairs.At(record)).Elem().Field(index).Interface()
	}
	for i := range n {
		t.Advance()
		x.index.keys.encode(&x.keyer, i)
		if first := x.index.add(i); first != i && !isSame(field(first, 1), field(i, 1)) {
			return t.Blame(fmt.Errorf("the key %s has two values, %s and %s: "+
				"choose one for each key first, as with DistinctBy or Reduce, or collect them with agg.List",
				exec.Excerpt(field(i, 0)), exec.Excerpt(field(first, 1)), exec.Excerpt(field(i, 1))), nil)
		}
	}
	return nil
}

// isSame reports whether it does not matter which of two values the table has. NaN is not even deeply equal to itself.
func isSame(a, b any) bool {
	return reflect.DeepEqual(a, b) || fmt.Sprintf("%#v", a) == fmt.Sprintf("%#v", b)
}

// checkSize returns an error if a task's tables are too large. That does not depend on what other tasks hold.
func checkSize(t *exec.Task, bytes int64) error {
	most := t.Share.Pool().MostCommon()
	if bytes <= most {
		return nil
	}
	return t.Blame(fmt.Errorf("the lookups of a task need more than %s, an eighth of its process's memory "+
		"(a record takes about 50 bytes besides its text): "+
		"join the datasets instead (JoinOn, LeftJoinOn), which works for any size, or raise --memory",
		units.Memory(most)), nil)
}
