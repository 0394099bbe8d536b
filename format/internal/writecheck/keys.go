package writecheck

import (
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"fletch/internal/base/data/rowhash"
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

// hasUniqueKeys compares hashes of 64 bits. Keys that are made to collide only fail their own record.
func hasUniqueKeys(maps array.ListLike) bool {
	entries := elementsOf(maps)
	defer entries.Release()
	column := []arrow.Array{entries.(*array.Struct).Field(0)}
	hashes := make([]uint64, entries.Len())
	for from := 0; from < len(hashes); from += rowhash.Rows {
		rowhash.Batch(hashes[from:min(from+rowhash.Rows, len(hashes))], column, from)
	}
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
