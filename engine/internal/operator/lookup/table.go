package lookup

import (
	"fmt"
	"reflect"

	"fletch/engine/exec"
	"fletch/internal/base/text/units"
)

// table is a side input with an index. It does not change once it is built.
type table struct {
	records exec.Records
	index   map[string]int // the number of the record, by its encoded key
	bytes   int64
}

// indexBytes is the memory of a slot of the index, if the map is half full.
const indexBytes = 56

// build reads a table, and calls takeShared with its memory.
func (o *Operator) build(t *exec.Task, takeShared func(bytes int64)) (*table, error) {
	x := new(table)
	take := func(bytes int64) error {
		t.Advance()
		x.bytes += bytes
		if err := checkSize(t, x.bytes); err != nil {
			return err
		}
		takeShared(bytes)
		return nil
	}
	var err error
	if x.records, err = exec.ReadWhole(t, o.Exchange, o.Pairs, take); err != nil {
		return nil, err
	}
	if err := take(indexBytes * int64(x.records.Len)); err != nil {
		return nil, err
	}
	keyBytes, err := o.addKeys(t, x)
	if err != nil {
		return nil, err
	}
	return x, take(keyBytes)
}

// addKeys fills the index, and returns the size of its keys.
func (o *Operator) addKeys(t *exec.Task, x *table) (bytes int64, _ error) {
	keyer, pairs := o.newKeyer(t), o.Pairs.Values(x.records.First)
	field := func(record, index int) any {
		return reflect.NewAt(o.Pairs.Type, pairs.At(record)).Elem().Field(index).Interface()
	}
	x.index = make(map[string]int, x.records.Len)
	var encoded []byte
	for i := range x.records.Len {
		t.Advance()
		encoded = keyer.Append(encoded[:0], pairs.At(i))
		first, isKnown := x.index[string(encoded)]
		switch {
		case !isKnown:
			x.index[string(encoded)] = i
			bytes += int64(len(encoded))
		case !isSame(field(first, 1), field(i, 1)):
			return 0, t.Blame(fmt.Errorf("the key %s has two values, %s and %s: "+
				"choose one for each key first, as with DistinctBy or Reduce, or collect them with agg.List",
				exec.Excerpt(field(i, 0)), exec.Excerpt(field(first, 1)), exec.Excerpt(field(i, 1))), nil)
		}
	}
	return bytes, nil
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
		"(a record takes about 100 bytes besides its text): "+
		"join the datasets instead (JoinOn, LeftJoinOn), which works for any size, or raise --memory",
		units.Memory(most)), nil)
}
