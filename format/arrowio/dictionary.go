package arrowio

import (
	"errors"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/internal/base/data/arrowmeta"
)

// dictionary has the values that the batches of some columns refer to by index.
type dictionary struct {
	chunks []arrow.Array // the first one and what was added to it; joined before they are used
	bytes  int           // that they take
}

// errReplaced applies only to files: in a stream, the batches that follow use the new dictionary.
var errReplaced = errors.New("it has two dictionaries for one column, which only a stream may have")

// addDictionary reads a message with a dictionary, or with an addition to one, unless the records do not need it.
func (l *loader) addDictionary(m *message, isFile bool) error {
	id := m.Header.GetInt64Slot(slotDictionaryID, 0)
	c, ok := l.needed[id]
	if !ok {
		return nil
	}
	values, err := l.arrays(m, arrowmeta.MustTable(m.Header, slotDictionaryData), []*column{c}, []int{0})
	if err != nil {
		return err
	}
	d := l.dictionaries[id]
	switch {
	case d == nil:
		d = &dictionary{}
		l.dictionaries[id] = d
	case m.Header.GetBoolSlot(slotDictionaryDelta, false):
	case isFile && !array.Equal(d.joined(&l.mem), values[0]):
		return errReplaced
	default:
		l.mem.kept -= d.bytes
		*d = dictionary{}
	}
	d.chunks = append(d.chunks, values[0])
	d.bytes += l.mem.keep()
	return nil
}

// values returns the values of a dictionary-encoded column. If all indices are null, there may be no dictionary.
func (l *loader) values(c *column) arrow.Array {
	d := l.dictionaries[c.dictionary]
	if d == nil {
		return array.MakeArrayOfNull(&l.mem, c.values.Type, 0)
	}
	return d.joined(&l.mem)
}

func (d *dictionary) joined(mem memory.Allocator) arrow.Array {
	if len(d.chunks) > 1 {
		all, err := array.Concatenate(d.chunks, mem)
		if err != nil {
			panic(err) // a value type that the library can't join
		}
		d.chunks = []arrow.Array{all}
	}
	return d.chunks[0]
}

// dictionariesOf adds the dictionaries that a column needs.
func dictionariesOf(c *column, all map[int64]*column) {
	if c.values != nil {
		all[c.dictionary] = c.values
		dictionariesOf(c.values, all)
	}
	for _, inner := range c.inner {
		dictionariesOf(inner, all)
	}
}
