// Package tablecheck recognises the directories of Delta Lake, Iceberg and Hudi tables and of Spark's streaming outputs. In them, metadata says which
// files are live, that is, hold the table's current rows. Other files hold deleted, outdated or uncommitted rows. A Checker accepts an input in a
// table only if the table's JSON metadata proves that the input's files are exactly the live ones that its pattern names.
//
// The package reads no Parquet or Avro, and never chooses rows: format/delta and format/iceberg do. It can't use
// their parsers, because every job links it, and they need Parquet, Avro and HTTP. Nor does it share their JSON types.
// A proof must tell a missing total from zero, which they don't, and must not fail on a field that only they need.
//
// It runs on files that anybody may have written, so it limits all that it lists and parses. It reaches files through
// a Tree.
package tablecheck

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"fletch/fault"
	"fletch/internal/base/files/glob"
	"fletch/internal/base/plan/where"
)

// Input is what a pattern has found. Names are absolute, and those of directories end in a slash.
type Input struct {
	Files []File
	// Dir is the directory in which the pattern begins. It is empty if Files are all that the pattern can mean.
	Dir string
	// Glob is the rest of the pattern. It is empty for all files below Dir.
	Glob  string
	Where []where.Condition
	// Columnar says that the files are read as Parquet or Arrow, whatever their names are.
	Columnar bool
	// OnlyNew says that Files lacks those that earlier jobs have read.
	OnlyNew bool
	// Has reports whether a directory with metadata exists, such as t/_delta_log/. known is false if that would take a request to a store.
	Has func(dir string) (exists, known bool)
}

// covers reports whether the pattern names a directory with all that it contains.
func (in *Input) covers(dir string) bool {
	return in.Dir != "" && in.Glob == "" && strings.HasPrefix(dir, in.Dir)
}

// Error says why the files of a table may not give its rows.
type Error struct {
	Format  string // such as "a Delta Lake table"
	Package string // that reads it, such as "delta"; may be empty
	Root    string
	Why     error
}

func (e *Error) Error() string {
	return fmt.Sprintf("%s is %s, and reading it as plain files could give wrong rows: %v", e.Root, e.Format, e.Why)
}

// table is a directory that has the metadata of a format.
type table struct {
	root    string
	formats []*format // in the order of formats; a table may be published in several
}

// liveFile is a file that holds current rows.
type liveFile struct {
	size int64
	flaw string // why the file alone does not give these rows; empty if it does
}

// snapshot holds the live files of a table, by their names relative to its root.
type snapshot map[string]liveFile

// Checker checks the inputs in one Tree. It remembers what it has found, because the patterns of a source are often in one directory.
type Checker struct {
	Tree Tree
	// Trusting accepts all inputs without a proof.
	Trusting bool

	probed map[probe]bool      // whether there is a table
	live   map[string]snapshot // by root
	held   int                 // files in live
}

// Check returns an *Error if an input is in a table and may not give its rows. Otherwise it returns the names of the input's files that are
// not data because a table keeps them for itself, like Iceberg's metadata/. An input that asks only for such files keeps them.
func (c *Checker) Check(ctx context.Context, in *Input) (notData map[string]bool, err error) {
	tables, err := c.find(ctx, c.probes(in))
	if err != nil || len(tables) == 0 {
		return nil, err
	}
	members := membersOf(tables, in.Files)
	notData = map[string]bool{}
	for _, root := range slices.Sorted(maps.Keys(members)) {
		t := tables[root]
		data, own := t.divide(members[root], in.covers(root))
		if !in.covers(root) && !slices.ContainsFunc(data, func(f File) bool { return t.formats[0].holds(kindOf(in, f.Name)) }) {
			continue
		}
		for _, f := range own {
			notData[f.Name] = true
		}
		if c.Trusting {
			continue
		}
		if err := c.prove(ctx, in, t, data); isFinal(err) {
			return nil, &Error{Format: t.formats[0].name, Package: t.formats[0].pkg, Root: root, Why: err}
		} else if err != nil {
			return nil, fmt.Errorf("read the metadata of the table %s: %w", root, err)
		}
	}
	return notData, nil
}

// membersOf groups files by the root of the innermost table that contains them.
func membersOf(tables map[string]*table, files []File) map[string][]File {
	members := map[string][]File{}
	for _, f := range files {
		for dir := range above(f.Name) {
			if tables[dir] != nil {
				members[dir] = append(members[dir], f)
				break
			}
		}
	}
	return members
}

var everything = glob.New("")

// divide returns the files that may hold the table's rows, and those that the table keeps for itself. Files that are listed only if a pattern
// names them, like those in _delta_log/, are neither. Nor are those where the format does not write, unless the input is the whole table.
func (t *table) divide(files []File, whole bool) (data, own []File) {
	for _, f := range files {
		first, _, inDir := strings.Cut(f.Name[len(t.root):], "/")
		dir, _ := path.Split(f.Name)
		_, _, isValue := where.Directory(first)
		switch {
		case everything.IgnoresDir(first):
		case inDir && (strings.HasPrefix(first, "_") && !isValue || first+"/" == iceberg.dir && slices.Contains(t.formats, iceberg)):
			own = append(own, f)
		case t.formats[0].shares && !whole && len(partitionsOf(dir)) < len(dir)-len(t.root):
		default:
			data = append(data, f)
		}
	}
	return data, own
}

// prove compares the files that an input has in a table with the live ones.
func (c *Checker) prove(ctx context.Context, in *Input, t *table, data []File) error {
	if in.OnlyNew {
		return unprovenf("OnlyNewFiles can't tell its new rows by its new files, which may repeat the rows of earlier ones")
	}
	current, err := c.snapshotOf(ctx, t)
	if err != nil {
		return err
	}
	if t.formats[0] == iceberg {
		if dir := misreadDirectory(in.Where, current); dir != "" {
			return unprovenf("InDirectories would misread its directory %.200q: give the condition to Where instead", dir)
		}
	}
	listed := make(map[string]bool, len(data))
	for _, f := range data {
		name := f.Name[len(t.root):]
		listed[name] = true
		switch live, ok := current[name]; {
		case !ok:
			return unprovenf("the file %.200q is not part of its current version", name)
		case live.size != f.Size:
			return unprovenf("the file %.200q has %d bytes, but %d were committed", name, f.Size, live.size)
		case live.flaw != "":
			return unprovenf("the file %.200q %s", name, live.flaw)
		}
	}
	if name := firstMissing(in, t.root, current, listed); name != "" {
		return unprovenf("the file %.200q of its current version was not found", name)
	}
	return nil
}

// snapshotOf returns the live files of a table. Snapshots are large, so it keeps few. But any two fit, because a table that is reached through a
// symbolic link is checked under two roots alternately.
func (c *Checker) snapshotOf(ctx context.Context, t *table) (snapshot, error) {
	if live, ok := c.live[t.root]; ok {
		return live, nil
	}
	if c.live == nil || c.held > maxListed {
		c.live, c.held = map[string]snapshot{}, 0
	}
	live, err := t.formats[0].read(ctx, c.Tree, t.root)
	if err == nil {
		c.live[t.root], c.held = live, c.held+len(live)
	}
	return live, err
}

// firstMissing returns a live file that the pattern names but has not listed, or an empty string.
func firstMissing(in *Input, root string, live snapshot, listed map[string]bool) (first string) {
	if in.Dir == "" {
		return ""
	}
	pattern := glob.New(in.Glob)
	for name := range live {
		if listed[name] {
			continue
		}
		if below, ok := strings.CutPrefix(root+name, in.Dir); ok && pattern.Matches(below) {
			if _, wanted := where.Below(in.Where, root+name); wanted {
				first = min(cmp.Or(first, name), name)
			}
		}
	}
	return first
}

// unprovenf returns the reason why a table's metadata is no proof.
func unprovenf(format string, args ...any) error {
	return fault.Permanentf(format, args...)
}

// isFinal reports whether an error is an answer, such as a refused permission, rather than a failure to get one.
func isFinal(err error) bool {
	class := fault.ClassOf(err)
	return class == fault.Permanent || class == fault.User
}
