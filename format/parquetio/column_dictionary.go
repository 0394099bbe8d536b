package parquetio

import (
	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"

	"fletch/format/internal/cast"
	"fletch/format/internal/flat"
)

// maxEntryBytes is how long the strings of a dictionary may be if batches keep their indices. The size of a batch follows from the longest.
const maxEntryBytes = 256

// chunkDictionary is the dictionary of a column chunk. Work that is the same for equal values is done once for each entry, as soon as more rows
// than there are entries have needed it. So a large dictionary of which few entries are used costs little.
type chunkDictionary struct {
	stored  *flat.Values
	longest int // of the strings

	sharing  int          // rows for which shares was called
	used     int          // rows that were converted
	fields   *flat.Values // the entries as the records have them; nil before that, or if some can't be converted
	strings  *array.Data  // the entries for dictionary arrays; nil until one is made
	verdicts map[*member]*verdicts
}

// verdicts has 1 for each entry that a filter matches.
type verdicts struct {
	asked int // for rows
	of    []uint8
}

func newChunkDictionary(stored *flat.Values) *chunkDictionary {
	d := &chunkDictionary{stored: stored, verdicts: map[*member]*verdicts{}}
	for i := 1; i < len(stored.Offsets); i++ {
		d.longest = max(d.longest, int(stored.Offsets[i]-stored.Offsets[i-1]))
	}
	return d
}

// verdictsOf returns the verdicts of a filter for n more rows, or nil if it is cheaper to look at the rows.
func (d *chunkDictionary) verdictsOf(m *member, n int) []uint8 {
	v := d.verdicts[m]
	if v == nil {
		v = &verdicts{}
		d.verdicts[m] = v
	}
	if v.asked += n; v.of == nil && v.asked > 2*d.stored.Len() {
		v.of = make([]uint8, d.stored.Len())
		for _, entry := range m.matchKeys(convertValues(m.keys, d.stored, nil), ascending(make([]uint32, len(v.of)))) {
			v.of[entry] = 1
		}
	}
	return v.of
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

// The limits of a dictionary that batches refer to, unless it is smaller than their indices. Any string of a record keeps all of it in memory,
// and a task makes a Go string of each entry.
const (
	maxSharedBytes   = 1280 << 10
	maxSharedEntries = 64 << 10
)

// shares reports whether n more rows should refer to the dictionary's strings, instead of getting copies.
func (d *chunkDictionary) shares(n int) bool {
	d.sharing += n
	return d.stored.Size() <= 4*n || d.stored.Size() <= maxSharedBytes && d.stored.Len() <= maxSharedEntries && 2*d.sharing > d.stored.Len()
}

var codedStrings = &arrow.DictionaryType{IndexType: arrow.PrimitiveTypes.Int32, ValueType: arrow.BinaryTypes.String}

// dataOf turns n indices into a dictionary array of strings.
func (d *chunkDictionary) dataOf(indices *flat.Values, n int, valid *memory.Buffer, nulls int) arrow.ArrayData {
	if d.strings == nil {
		buffers := []*memory.Buffer{nil, memory.NewBufferBytes(flat.Bytes(d.stored.Offsets)), memory.NewBufferBytes(d.stored.Bytes)}
		d.strings = array.NewData(arrow.BinaryTypes.String, d.stored.Len(), buffers, nil, 0, 0)
	}
	numbers := recycled(indices.Fixed)
	defer numbers.Release()
	return array.NewDataWithDictionary(codedStrings, n, []*memory.Buffer{valid, numbers}, nulls, 0, d.strings)
}

// ascending fills rows with 0, 1 and so on.
func ascending(rows []uint32) []uint32 {
	for i := range rows {
		rows[i] = uint32(i)
	}
	return rows
}
