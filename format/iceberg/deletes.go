package iceberg

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"fletch/format/internal/table"
)

const (
	// filePathID is the field ID of the column file_path in position deletes.
	filePathID = 2147483546
	// everyPartition is the key of equality deletes that have no partition.
	everyPartition = ""

	maxDeleteFiles = 5_000_000
)

// deleteIndex finds the deletes of a data file. All calls of add come before the first of attach.
type deleteIndex struct {
	schema *schema

	mu          sync.Mutex
	files       int
	byFile      map[string]*fileDeletes
	byPartition map[string][]*deleteGroup // ordered by their IDs
}

// fileDeletes concern one data file.
type fileDeletes struct {
	vector    *table.Vector
	sequence  int64 // of the vector
	positions []table.DeleteFile
}

// deleteGroup has the delete files of a partition that have the same key.
type deleteGroup struct {
	table.Deletes
	ids    []int32 // of the key's fields, in order; none for position deletes
	newest int64   // sequence number
}

func (x *deleteIndex) add(f *contentFile) error {
	x.mu.Lock()
	defer x.mu.Unlock()
	file := table.DeleteFile{Location: strings.Clone(f.Location), Size: f.Size, Sequence: f.sequence}
	switch x.files++; {
	case x.files > maxDeleteFiles:
		return table.Errorf("the job would read more than %d delete files: select fewer with Where, or compact the table", maxDeleteFiles)
	case f.Content == equalityDeletes && len(f.EqualityIDs) == 0:
		return errors.New("a file of equality deletes has no equality_ids")
	case f.Content == equalityDeletes && f.partition.unpartitioned():
		return x.share(file, everyPartition, f.EqualityIDs)
	case f.Content == equalityDeletes:
		return x.share(file, f.partition.key(), f.EqualityIDs)
	case f.isVector() && (f.Referenced == "" || f.Location == "" || f.Length <= 0):
		return errors.New("a deletion vector lacks its data file or its own place")
	}
	target := f.target()
	if target == "" {
		return x.share(file, f.partition.key(), nil)
	}
	if x.byFile[target] == nil {
		x.byFile[target] = new(fileDeletes)
	}
	switch d := x.byFile[target]; {
	case !f.isVector():
		d.positions = append(d.positions, file)
	case d.vector != nil:
		return fmt.Errorf("%.300s has two deletion vectors", target)
	default:
		d.vector, d.sequence = &table.Vector{Location: file.Location, Offset: f.Offset, Length: f.Length, Rows: f.Rows}, f.sequence
	}
	return nil
}

// target returns the only data file that position deletes concern, or "".
func (f *contentFile) target() string {
	lower, _ := f.Lower.get(filePathID)
	upper, _ := f.Upper.get(filePathID)
	whole := bytes.HasSuffix(lower, []byte(".parquet")) // bounds that were cut may be equal too
	if f.Referenced == "" && whole && bytes.Equal(lower, upper) {
		return string(lower)
	}
	return strings.Clone(f.Referenced)
}

func (x *deleteIndex) share(file table.DeleteFile, partition string, ids []int32) error {
	ids = slices.Compact(slices.Sorted(slices.Values(ids)))
	i, found := slices.BinarySearchFunc(x.byPartition[partition], ids, func(g *deleteGroup, ids []int32) int { return slices.Compare(g.ids, ids) })
	if !found {
		keys, err := x.keys(ids)
		if err != nil {
			return err
		}
		x.byPartition[partition] = slices.Insert(x.byPartition[partition], i, &deleteGroup{Keys: keys, ids: ids})
	}
	g := x.byPartition[partition][i]
	g.Files, g.newest = append(g.Files, file), max(g.newest, file.Sequence)
	return nil
}

// keys returns table.Deletes.Keys.
func (x *deleteIndex) keys(ids []int32) ([]*table.Field, error) {
	var root table.Field
	for _, id := range ids {
		path, err := x.schema.path(id)
		if err != nil {
			return nil, err
		}
		if path == nil || path[len(path)-1].Kind >= table.Struct {
			return nil, table.Errorf("equality deletes compare field %d, which no schema has as a primitive column: compact the table", id)
		}
		parent := &root
		for _, f := range path {
			i := slices.IndexFunc(parent.Fields, func(key *table.Field) bool { return key.ID == f.ID })
			if i < 0 {
				key := *f
				key.Fields, i = nil, len(parent.Fields)
				parent.Fields = append(parent.Fields, &key)
			}
			parent = parent.Fields[i]
		}
	}
	return root.Fields, nil
}

// attach gives a data file the deletes that can apply to it. A vector replaces all position deletes.
func (x *deleteIndex) attach(f *table.File, p *partition) {
	if d := x.byFile[f.Location]; d != nil && d.vector != nil && d.sequence >= f.Sequence {
		f.Vector = d.vector
	} else if d != nil {
		f.Positions = slices.DeleteFunc(slices.Clone(d.positions), func(d table.DeleteFile) bool { return d.Sequence < f.Sequence })
	}
	if len(x.byPartition) == 0 {
		return
	}
	for _, g := range slices.Concat(x.byPartition[p.key()], x.byPartition[everyPartition]) {
		if g.Keys != nil && g.newest > f.Sequence || g.Keys == nil && g.newest >= f.Sequence && f.Vector == nil {
			f.Shared = append(f.Shared, &g.Deletes)
		}
	}
}
