package tablecheck

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"io"
	"path"
	"slices"
	"strconv"
	"strings"

	"fletch/internal/base/files/content"
)

const icebergDir = "metadata/"

// iceberg follows iceberg.apache.org/spec. The live files are listed only in Avro. But the summary of a snapshot has their number and their
// size, and if the files in the table's directory have the same, they are the live ones.
var iceberg = &format{
	name: "an Iceberg table", pkg: "iceberg", dir: icebergDir,
	marks: func(name string) bool {
		_, ok := icebergVersion(name)
		return ok || isManifest(name)
	},
	confirms: confirmIceberg,
	holds:    func(k kind) bool { return k.columnar },
	likely:   func(_ kind, p place) bool { return p.data || p.partitions }, // a table that was converted from Hive has no data/
	read:     readIceberg,
}

// icebergVersion returns the number in the name of a metadata file: v7.metadata.json or 00007-UUID.metadata.json. Either may have .gz before or
// after .metadata.json.
func icebergVersion(name string) (version uint64, ok bool) {
	if !strings.HasSuffix(strings.TrimSuffix(name, ".gz"), ".metadata.json") {
		return 0, false
	}
	version, err := strconv.ParseUint(strings.TrimPrefix(name[:strings.IndexAny(name, "-.")], "v"), 10, 63)
	return version, err == nil
}

// isManifest reports whether a name is that of a manifest, a manifest list or a file of statistics.
func isManifest(name string) bool {
	const uuid = "*-????-????-????-????????????"
	return slices.ContainsFunc([]string{"snap-[0-9]*-*.avro", uuid + "-m[0-9]*.avro", uuid + ".stats"}, func(pattern string) bool {
		ok, err := path.Match(pattern, name)
		return ok && err == nil
	})
}

// confirmIceberg tells a table from a directory that has files such as metadata/2026-01.metadata.json for another reason.
func confirmIceberg(ctx context.Context, tree Tree, marked []File) (bool, error) {
	if slices.ContainsFunc(marked, func(f File) bool { return strings.HasSuffix(f.Name, ".avro") || strings.HasSuffix(f.Name, ".crc") }) {
		return true, nil
	}
	i := slices.IndexFunc(marked, func(f File) bool { return !strings.HasSuffix(f.Name, ".stats") })
	if i < 0 {
		return false, nil
	}
	text, err := readMetadata(ctx, tree, marked[i])
	return bytes.Contains(text, []byte(`"format-version"`)), err
}

// readMetadata returns the text of a metadata file, which may be compressed.
func readMetadata(ctx context.Context, tree Tree, f File) ([]byte, error) {
	if f.Size > maxJSONBytes {
		return nil, unprovenf("%s can't be read: %w", f.Name, errTooLarge)
	}
	text, err := tree.Read(ctx, f)
	if err != nil || !content.IsGzip(text) {
		return text, err
	}
	r, err := gzip.NewReader(bytes.NewReader(text))
	if err == nil {
		text, err = io.ReadAll(io.LimitReader(r, maxJSONBytes+1)) // decode refuses what was cut off
	}
	if err != nil {
		return nil, unprovenf("%s can't be read: %w", f.Name, err)
	}
	return text, nil
}

func readIceberg(ctx context.Context, tree Tree, root string) (snapshot, error) {
	f, err := currentMetadata(ctx, tree, root)
	if err != nil {
		return nil, err
	}
	text, err := readMetadata(ctx, tree, f)
	if err != nil {
		return nil, err
	}
	m, err := decode[icebergMetadata](text)
	if err != nil {
		return nil, unprovenf("%s can't be read: %w", f.Name, err)
	}
	want, err := m.totals()
	if err != nil {
		return nil, err
	}
	if err := m.checkColumns(); err != nil {
		return nil, err
	}
	// The input's own files would not do: an outdated file that it names may have the size of the live one that it does not name.
	stored, err := dataFiles(ctx, tree, root)
	if err != nil {
		return nil, err
	}
	have := totals{files: int64(len(stored))}
	for _, f := range stored {
		have.bytes += f.size
	}
	if have != want {
		return nil, unprovenf("its directory has %d data files with %d bytes, but its current snapshot has %d with %d bytes", have.files, have.bytes, want.files, want.bytes)
	}
	return stored, nil
}

// currentMetadata returns the metadata file with the highest version. Only the catalog knows which of two with the same version was committed.
// Two first versions mean that the directory has held two tables.
func currentMetadata(ctx context.Context, tree Tree, root string) (File, error) {
	files, err := listAll(ctx, tree, root+icebergDir)
	if err != nil {
		return File{}, err
	}
	byVersion, latest := map[uint64][]File{}, uint64(0)
	for _, f := range files {
		if version, ok := icebergVersion(path.Base(f.Name)); ok {
			byVersion[version], latest = append(byVersion[version], f), max(latest, version)
		}
	}
	if len(byVersion[latest]) != 1 || len(byVersion[0]) > 1 {
		return File{}, unprovenf("only its catalog knows which metadata file is current")
	}
	return byVersion[latest][0], nil
}

// dataFiles returns the files in a table's directory that may hold rows.
func dataFiles(ctx context.Context, tree Tree, root string) (snapshot, error) {
	files, more, err := tree.Walk(ctx, root, maxListed)
	if more {
		return nil, unprovenf("it has more than the %d files that Fletch checks", maxListed)
	}
	stored := snapshot{}
	for _, f := range files {
		name := f.Name[len(root):]
		isData := strings.HasPrefix(name, "data/") || isColumnar(name) && !strings.HasPrefix(name, icebergDir)
		if isData && f.Size > 0 && !slices.ContainsFunc(strings.Split(name, "/"), everything.IgnoresDir) {
			stored[name] = liveFile{size: f.Size}
		}
	}
	return stored, err
}

// maxFormatVersion is the latest version of the specification that is known here.
const maxFormatVersion = 3

type icebergMetadata struct {
	FormatVersion int               `json:"format-version"`
	Current       *int64            `json:"current-snapshot-id"` // nil or -1: the table is empty
	Snapshots     []icebergSnapshot `json:"snapshots"`
	CurrentSchema int               `json:"current-schema-id"`
	Schemas       []json.RawMessage `json:"schemas"`
}

type icebergSnapshot struct {
	ID      int64 `json:"snapshot-id"`
	Summary *struct {
		Files       string `json:"total-data-files"`
		Bytes       string `json:"total-files-size"`
		DeleteFiles string `json:"total-delete-files"`
	} `json:"summary"`
}

type totals struct{ files, bytes int64 }

// totals returns those of the live files.
func (m *icebergMetadata) totals() (totals, error) {
	if m.FormatVersion < 1 || m.FormatVersion > maxFormatVersion {
		return totals{}, unprovenf("it has the format version %d, which Fletch does not know", m.FormatVersion)
	}
	if m.Current == nil || *m.Current == -1 {
		return totals{}, nil
	}
	i := slices.IndexFunc(m.Snapshots, func(s icebergSnapshot) bool { return s.ID == *m.Current && s.Summary != nil })
	if i < 0 {
		return totals{}, unprovenf("its current snapshot has no summary")
	}
	s := m.Snapshots[i].Summary
	files, filesErr := strconv.ParseInt(s.Files, 10, 64)
	size, sizeErr := strconv.ParseInt(s.Bytes, 10, 64)
	switch {
	case filesErr != nil || sizeErr != nil || s.DeleteFiles == "" && m.FormatVersion > 1: // version 1 has no delete files
		return totals{}, unprovenf("the summary of its current snapshot lacks the totals of its files")
	case s.DeleteFiles != "" && s.DeleteFiles != "0":
		return totals{}, unprovenf("it has deleted rows, which delete files list")
	}
	return totals{files, size}, nil
}

// checkColumns returns an error if a column's name may mean something else in an older file. Iceberg finds columns by their IDs, Fletch by
// their names.
func (m *icebergMetadata) checkColumns() error {
	type name struct {
		parent int
		text   string
	}
	names, ids, changed := map[int]name{}, map[name]int{}, map[int]bool{}
	var current *dataType
	for _, text := range m.Schemas {
		schema, err := parseSchema(text)
		if err != nil {
			return unprovenf("its schema can't be read: %w", err)
		}
		if schema.ID >= len(m.Schemas) { // they are numbered from 0
			return unprovenf("earlier schemas were removed from its metadata, so columns may have been renamed")
		}
		if schema.ID == m.CurrentSchema {
			current = schema
		}
		for parent, f := range schema.fields() {
			n := name{parent, f.Name}
			if was, ok := names[f.ID]; ok && was != n {
				changed[f.ID] = true
			}
			if was, ok := ids[n]; ok && was != f.ID {
				changed[f.ID], changed[was] = true, true
			}
			names[f.ID], ids[n] = n, f.ID
		}
	}
	for _, f := range current.fields() {
		if changed[f.ID] {
			return unprovenf("its column %.100q was renamed, or dropped and added again", f.Name)
		}
		if f.Default != nil {
			return unprovenf("its column %.100q has a default value that older files lack", f.Name)
		}
	}
	return nil
}
