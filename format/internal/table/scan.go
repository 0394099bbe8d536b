package table

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"

	"fletch/format/internal/tablescan"
	"fletch/internal/base/sys/vfs"
)

// Bounds is what metadata says about the values of a field. Min and Max are of the type Value.
type Bounds = tablescan.Bounds

// Exactly returns the bounds of rows that all have one value, which may be null.
func Exactly(v Value) Bounds { return Bounds{Min: v, Max: v, NoNulls: v != nil, AllNull: v == nil} }

// maxFiles limits the memory of a listing.
const maxFiles = 5_000_000

// Scan collects the files that a job reads of a snapshot. Its methods, except Follow, are safe for concurrent use.
type Scan struct {
	// Since is the ID of another snapshot, or empty. If it is set, the format adds only the files that later commits have appended, as they
	// were then. It fails if it can't prove that the snapshot descends from that one.
	Since string
	// SinceMark is exec.TableRequest.FromMark.
	SinceMark string
	// Revised says that the snapshot is a result of Snapshot.Revised.
	Revised bool
	// Tested has the fields whose bounds MayMatch asks for. They are neither nested types, nor in a list or a map.
	Tested []*Field

	options *Options // nil for a writer
	until   string   // the ID of the snapshot
	mark    string   // its mark, if the job has a position
	adopt   bool     // see exec.TableRequest
	columns []*Field // by their numbers in binding
	used    []*Field // those of the schema that are read, in whole or in part
	trail   trail
	skipped []string // commits

	mu         sync.Mutex
	binding    tablescan.Binding
	files      []File
	mismatch   string // only one is shown
	assumption string
	gap        string // what --adopt has skipped
}

// bind checks the records and the conditions against the schema.
func (s *Scan) bind(schema Schema, scanner tablescan.Scanner) (err error) {
	root, columns := declared(schema.Fields)
	s.columns = columns
	s.binding, err = scanner.Bind(root)
	read := map[*Field]bool{}
	for _, column := range s.binding.Used {
		f := columns[column]
		if read[f] = true; f.Unsupported != "" {
			return Errorf("column %q %s, so Fletch can't read it: leave it out of the job", f.Name, f.Unsupported)
		}
	}
	if err != nil {
		return Errorf("%w", err)
	}
	for _, column := range s.binding.Tested {
		if f := columns[column]; f.Kind != Null {
			s.Tested = append(s.Tested, f)
		}
	}
	s.used = slices.DeleteFunc(slices.Clone(schema.Fields), func(top *Field) bool {
		used := false
		Walk([]*Field{top}, func(f *Field) { used = used || read[f] })
		return !used
	})
	return nil
}

// Uses reports whether the job may read or test a column at the top level of the schema.
func (s *Scan) Uses(f *Field) bool {
	return s.columns == nil || slices.Contains(s.used, f) || slices.Contains(s.Tested, f)
}

// run returns the files of a snapshot.
func (s *Scan) run(ctx context.Context, snapshot *Snapshot) ([]File, error) {
	s.until, s.trail.store = snapshot.ID, snapshot.Store
	if s.Since == s.until && (s.mark == "" || s.SinceMark == s.mark) {
		return nil, nil
	}
	err := snapshot.Scan(ctx, s)
	s.files = s.trail.withoutReplaced(s.files)
	if s.Revised && err == nil {
		err = s.checkPresent(ctx, snapshot.Store)
	} else if s.adopt && s.Since != "" {
		err = s.skipGaps(ctx, snapshot, err)
	}
	if err != nil {
		return nil, err
	}
	for i := range s.files {
		if err := cmp.Or(s.checkSize(ctx, snapshot.Store, &s.files[i]), ctx.Err()); err != nil {
			return nil, err
		}
	}
	return s.files, nil
}

// checkSize finds a file on a disk that was rewritten behind the table's back. In a store that would cost a request for
// each file, so a task finds it.
func (s *Scan) checkSize(ctx context.Context, store Store, f *File) error {
	name, _, err := store.resolve(f.Location)
	if err != nil || schemeOf(name) != "" {
		return err
	}
	info, err := vfs.Stat(name)
	if err != nil || info.Size() == f.Size {
		return nil // a task reports a missing file
	}
	file, err := openLocal(ctx, name) // it explains a pointer of Git LFS
	if err != nil {
		return err
	}
	defer file.Close()
	problem := fmt.Sprintf("%s has %d bytes, but %d were committed", name, info.Size(), f.Size)
	byPosition := func(d *Deletes) bool { return d.Keys == nil }
	if f.Vector != nil || len(f.Positions) > 0 || slices.ContainsFunc(f.Shared, byPosition) {
		return Errorf("%s, so it is unknown which of its rows are deleted: restore the file", problem)
	}
	f.Size = info.Size()
	return s.Mismatch(problem)
}

// Mismatch is called for a file that contradicts the metadata. If it returns nil, the file is read as it is.
func (s *Scan) Mismatch(problem string) error {
	if s.options == nil { // a writer's commit would hide the damage for good
		return Errorf("%s: restore the file; or read the table with the option AllowMismatch(), "+
			"and write its rows back with sink.Replace()", problem)
	}
	if !s.options.AllowMismatch {
		return Errorf("%s: restore the file, or read it as it is with the option AllowMismatch()", problem)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.mismatch = max(s.mismatch, "AllowMismatch() accepts that "+problem)
	return nil
}

// MayMatch reports whether some rows may match the job's conditions. A format may ask once for each kind of bounds that it has, and leave out
// the rows if any answer is false. Bounds of the wrong length, or that contradict each other, are ignored.
func (s *Scan) MayMatch(bounds func(*Field) Bounds) bool {
	if len(s.Tested) == 0 {
		return true
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.binding.MayMatch(func(column int) Bounds { return bounds(s.columns[column]) })
}

// Add adds a file, in any order.
func (s *Scan) Add(f File) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.files) == maxFiles {
		return Errorf("the job would read more than %d files: select fewer with Where, or compact the table", maxFiles)
	}
	s.files = append(s.files, f)
	return nil
}

// Assume tells the user of a guess on which the rows depend.
func (s *Scan) Assume(text string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.assumption = text
}

func (s *Scan) warnings(name string) (all []string) {
	for _, text := range []string{s.skippedWarning(), s.gap, s.assumption, s.mismatch} {
		if text != "" {
			all = append(all, name+": "+text)
		}
	}
	return all
}
