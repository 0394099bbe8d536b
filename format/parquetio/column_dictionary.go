package parquetio

import (
	"bytes"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/format/internal/cast"
	"fletch/format/internal/flat"
	"fletch/format/internal/parquet"
	"fletch/internal/base/data/bufpool"
	"fletch/internal/base/data/zerocopy"
)

// shortEntryBytes is the length of a dictionary's strings up to which the size of a batch follows from the longest. Longer ones are added up.
const shortEntryBytes = 32

// chunkDictionary is the dictionary of a column chunk. Work that is the same for equal values is done once for each entry, as soon as more rows
// than there are entries have needed it. So a large dictionary of which few entries are used costs little.
type chunkDictionary struct {
	stored  *flat.Values
	longest int // of the strings

	viewed bool           // it is a part of a page without a dictionary: see columnBatch.view
	page   *parquet.Views // which still owns the bytes; nil after keep

	sharing  int          // rows for which shares was called
	used     int          // rows that were converted
	fields   *flat.Values // the entries as the records have them; nil before that, or if some can't be converted
	strings  *array.Data  // the entries for dictionary arrays; nil until one is made
	verdicts map[filter]*verdicts
}

// verdicts has 1 for each entry that a filter matches.
type verdicts struct {
	asked    int // for rows
	of       []uint8
	complete bool // none is untested
}

func newChunkDictionary(stored *flat.Values) *chunkDictionary {
	d := &chunkDictionary{stored: stored, verdicts: map[filter]*verdicts{}}
	for i := 1; i < len(stored.Offsets); i++ {
		d.longest = max(d.longest, int(stored.Offsets[i]-stored.Offsets[i-1]))
	}
	return d
}

// verdictsOf returns the verdicts of a filter for n more rows, or nil if it is cheaper to look at the rows.
func (d *chunkDictionary) verdictsOf(m *member, n int) []uint8 {
	v := d.verdictsFor(m)
	if v.asked += n; !v.complete && v.asked > d.stored.Len()*(2-one(m.isText())) {
		v.of, v.complete = make([]uint8, d.stored.Len()), true
		entries := ascending(bufpool.GetSlice[uint32](len(v.of)))
		defer bufpool.PutSlice(entries)
		for _, entry := range m.matchKeys(convertValues(m.keys, d.stored, nil), entries) {
			v.of[entry] = 1
		}
	}
	if !v.complete {
		return nil
	}
	return v.of
}

// untested is a verdict that no row has needed yet.
const untested = 2

// memoOf returns verdicts that the caller fills in as rows need them, or nil if no entry repeats.
func (d *chunkDictionary) memoOf(f filter) []uint8 {
	if d == nil || d.viewed {
		return nil
	}
	v := d.verdictsFor(f)
	if v.of == nil {
		v.of = bytes.Repeat([]byte{untested}, d.stored.Len())
	}
	return v.of
}

func (d *chunkDictionary) verdictsFor(f filter) *verdicts {
	if d.verdicts[f] == nil {
		d.verdicts[f] = new(verdicts)
	}
	return d.verdicts[f]
}

// fieldsOf returns the converted entries for n more rows, or nil if the rows have to be converted. The conversion is always the same.
func (d *chunkDictionary) fieldsOf(c cast.Conversion, n int) *flat.Values {
	worth := 2 * d.stored.Len()
	if d.used += n; d.used > worth && d.used-n <= worth {
		fit := true
		if fields := convertValues(c, d.stored, func(int, string) { fit = false }); fit {
			d.fields = fields
		}
	}
	return d.fields
}

// sharedBytes is the size of a dictionary that batches may refer to however small the memory is. Any string of a record keeps all of it.
const sharedBytes = 1280 << 10

// shares reports whether n more values should refer to the dictionary's strings, instead of getting copies. Room is a larger size that the memory
// allows.
func (d *chunkDictionary) shares(n, room int) bool {
	if d.viewed { // it has two entries for each string
		return 4*n > d.stored.Len()
	}
	d.sharing += n
	return d.stored.Size() <= 4*n || d.stored.Size() <= max(sharedBytes, room) && 2*d.sharing > d.stored.Len()
}

var codedStrings = &arrow.DictionaryType{IndexType: arrow.PrimitiveTypes.Int32, ValueType: arrow.BinaryTypes.String}

// dataOf turns n indices into a dictionary array of strings.
func (d *chunkDictionary) dataOf(indices *flat.Values, n int, valid *memory.Buffer, nulls int) arrow.ArrayData {
	if d.strings == nil {
		buffers := []*memory.Buffer{nil, memory.NewBufferBytes(zerocopy.SliceBytes(d.stored.Offsets)), memory.NewBufferBytes(d.stored.Bytes)}
		d.strings = array.NewData(arrow.BinaryTypes.String, d.stored.Len(), buffers, nil, 0, 0)
	}
	numbers := recycled(indices.Fixed)
	defer numbers.Release()
	return array.NewDataWithDictionary(codedStrings, n, []*memory.Buffer{valid, numbers}, nulls, 0, d.strings)
}

// ascending fills rows with 0, 1 and so on.
func ascending[E int | uint32](rows []E) []E {
	for i := range rows {
		rows[i] = E(i)
	}
	return rows
}
