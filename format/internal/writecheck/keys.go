package writecheck

import (
	"hash/maphash"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
)

// UniqueKeys requires that a map has each key once. Without it, the entries are written as a list.
var UniqueKeys = &Rule{
	option:  "AsList",
	refuses: true,
	kind:    "maps or []engine.KV",
	broken:  "a key twice in one map, of which Polars and others would lose entries",
	applies: IsMap,
	holds:   func(a arrow.Array) bool { return hasUniqueKeys(a.(array.ListLike)) },
	waived: func(f arrow.Field) arrow.Field {
		entry := f.Type.(arrow.ListLikeType).ElemField()
		entry.Metadata = arrow.NewMetadata([]string{notEntry}, []string{""})
		f.Type = arrow.ListOfField(entry)
		return f
	},
}

// notEntry is the key of metadata that marks the elements of a list that is no map.
const notEntry = "fletch:list"

// IsMap reports whether a type of Output.Schema is written as a map: a Go map, or a list of engine.KV or of structs of the same form.
func IsMap(t arrow.DataType) bool {
	list, ok := t.(arrow.ListLikeType)
	if !ok {
		return false
	}
	entry := list.ElemField()
	pair, ok := entry.Type.(*arrow.StructType)
	return ok && !entry.Nullable && entry.Metadata.FindKey(notEntry) < 0 &&
		pair.NumFields() == 2 && pair.Field(0).Name == "key" && pair.Field(1).Name == "value" && !pair.Field(0).Nullable
}

// hasUniqueKeys compares hashes of 64 bits. Their seed is random, so no input can make them collide.
func hasUniqueKeys(maps array.ListLike) bool {
	entries := elementsOf(maps)
	defer entries.Release()
	hashes := hashesOf(entries.(*array.Struct).Field(0))
	for i := range maps.Len() {
		start, end := maps.ValueOffsets(i)
		keys := hashes[:end-start]
		hashes = hashes[len(keys):]
		if hasDuplicate(keys) {
			return false
		}
	}
	return true
}

// hasDuplicate may reorder the hashes.
func hasDuplicate(hashes []uint64) bool {
	if len(hashes) > 32 {
		slices.Sort(hashes)
		return len(slices.Compact(hashes)) < len(hashes)
	}
	for i, h := range hashes {
		if slices.Contains(hashes[:i], h) {
			return true
		}
	}
	return false
}

var seed = maphash.MakeSeed()

// hashesOf returns a hash of each value of a column of the records.
func hashesOf(a arrow.Array) []uint64 {
	out := make([]uint64, a.Len())
	if len(out) == 0 {
		return nil
	}
	hash, hasNulls := hashOf(a), a.NullN() > 0
	for i := range out {
		if !hasNulls || a.IsValid(i) {
			out[i] = hash(i)
		}
	}
	return out
}

func hashOf(a arrow.Array) func(i int) uint64 {
	switch a := a.(type) {
	case *array.String:
		return func(i int) uint64 { return maphash.String(seed, a.Value(i)) }
	case *array.Binary:
		return func(i int) uint64 { return maphash.Bytes(seed, a.Value(i)) }
	case *array.Boolean:
		return func(i int) uint64 { return maphash.Comparable(seed, a.Value(i)) }
	case *array.Struct:
		all := make([]uint64, a.Len())
		for field := range a.NumField() {
			for i, h := range hashesOf(a.Field(field)) {
				all[i] = combined(all[i], h)
			}
		}
		return func(i int) uint64 { return all[i] }
	case array.ListLike:
		elements := elementsOf(a)
		defer elements.Release()
		hashes := hashesOf(elements)
		first, _ := a.ValueOffsets(0)
		return func(i int) (all uint64) {
			start, end := a.ValueOffsets(i)
			for _, h := range hashes[start-first : end-first] {
				all = combined(all, h)
			}
			return all + 1 // an empty list is no null
		}
	}
	width := a.DataType().(arrow.FixedWidthDataType).Bytes()
	values := a.Data().Buffers()[1].Bytes()[a.Data().Offset()*width:]
	return func(i int) uint64 { return maphash.Bytes(seed, values[i*width:][:width]) }
}

func combined(a, b uint64) uint64 { return maphash.Comparable(seed, [2]uint64{a, b}) }
