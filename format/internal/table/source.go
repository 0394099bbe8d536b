package table

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"sync"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine"
	"fletch/engine/exec"
	"fletch/fault"
	"fletch/format/internal/filename"
	"fletch/format/internal/form"
	"fletch/format/internal/input"
	"fletch/format/internal/tablescan"
	"fletch/format/parquetio"
	"fletch/format/source"
	"fletch/internal/base/files/fileref"
	"fletch/internal/base/files/listing"
	"fletch/internal/base/plan"
	"fletch/internal/driver/probe"
)

// Read returns the rows of a table. op is the name of the format's function, such as "delta.Read". set has all its options, of which o are the
// result. The format gets name, which on a cluster is made absolute unless it is a URL.
func Read[T any, O ~source.Option](job *engine.Job, op, name string, format Format, o *Options, set []O) engine.Dataset[T] {
	s := &tableSource{op: op, format: format, options: o}
	in := s.declare(name)
	if codec, err := form.Read(reflect.TypeFor[T](), &in, set); err == nil { // otherwise From says why the type is not supported
		s.records = filename.Without(codec.Schema(), source.FileNameField(set...))
		in.Err = errors.Join(in.Err, form.CheckConditions(o.conditions, source.IsNatural(set...)))
	}
	in = source.Apply(in, set...)
	in.Err, in.Input.OnlyNew = errors.Join(in.Err, checkShared(in.Input)), o.OnlyNew
	if in.KeepBeforeDamage {
		in.Err = errors.Join(in.Err, errors.New("the files of a table are never quarantined: leave out source.KeepBeforeDamage"))
	}
	out := form.Scan[T](job, in, o.conditions, set)
	program := job.Program()
	program[len(program)-1].ListTable = s.list
	return out
}

// Latest is the plan.Input.Table of a source that selects no snapshot.
const Latest = "latest"

// checkShared refuses the options of package source that select files.
func checkShared(in plan.Input) error {
	switch {
	case in.OnlyNew:
		return errors.New("the new files of a table may have old rows: use the option OnlyNewRows() in place of source.OnlyNewFiles()")
	case len(in.Where) > 0:
		return errors.New("the metadata of a table knows its partitions: use the option Where in place of source.InDirectories")
	case len(in.Patterns) > 1:
		return errors.New("source.Also is for files: read each table by itself, and combine them with engine.Union")
	case in.TablesAsFiles:
		return errors.New("source.TablesAsFiles is for parquetio.Read: leave it out")
	}
	return nil
}

// tableSource is a source in one process.
type tableSource struct {
	op      string
	format  Format
	options *Options
	records *arrow.Schema
	// fileURL is the table's name, if that is such a URL. The graph has its path, in which escapes would be literal.
	fileURL string

	// The tasks share the layout, and the footers in its scanner.
	mu      sync.Mutex
	encoded string
	layout  *layout
	scanner tablescan.Scanner
}

func (s *tableSource) declare(name string) form.Source {
	if path, ok := fileref.LocalPath(name); ok {
		s.fileURL, name = name, path
	}
	o := s.options
	in := form.Source{
		Op: s.op, Input: plan.Input{Patterns: []string{name}, Cut: plan.CutBlocks, Table: cmp.Or(o.selected, Latest)}, Open: s.open,
		Conditions: len(o.conditions.Parts), Options: fmt.Sprint(o.SkipChanges, o.conditions.Signature()), Err: o.Err,
	}
	in.Options += o.Settings
	if o.SkipChanges && !o.OnlyNew {
		in.Err = errors.Join(in.Err, errors.New("SkipChanges() needs OnlyNewRows(): add that option, or leave out this one"))
	}
	return in
}

func newScanner(spec tablescan.Spec) tablescan.Scanner {
	return probe.With[parquetio.Option]().Scanner(spec)
}

func (s *tableSource) scannerFor(schema Schema) tablescan.Scanner {
	return newScanner(tablescan.Spec{Records: s.records, Conditions: s.options.conditions, Project: schema.project})
}

// list is exec.ListTable.
func (s *tableSource) list(ctx context.Context, r exec.TableRequest) (out exec.TableListing, err error) {
	defer func() { err = named(r.Name, err) }()
	name := cmp.Or(s.fileURL, r.Name)
	snapshot, err := checked(s.format(ctx, name, r.At))
	if fault.ClassOf(err) == fault.Permanent {
		if is, unknown := listing.TableFormat(ctx, name); unknown == nil && is != "" && is+".Read" != s.op {
			err = fmt.Errorf("%w; the directory has a table for %s.Read", err, is)
		}
	}
	if err == nil && r.Revised {
		snapshot, err = checked(snapshot.Revised(ctx))
	}
	if err != nil {
		return out, err
	}
	scan := &Scan{Since: r.From, SinceMark: r.FromMark, Revised: r.Revised, adopt: r.Adopt, options: s.options}
	if s.options.OnlyNew && snapshot.Mark != nil {
		if scan.mark, err = snapshot.Mark(ctx); err != nil {
			return out, err
		}
	}
	l, files, err := s.plan(ctx, snapshot, scan)
	if err != nil {
		return out, err
	}
	encoded, err := json.Marshal(l)
	return exec.TableListing{
		Snapshot:  snapshot.ID,
		Mark:      scan.mark,
		Files:     files,
		Layout:    string(encoded),
		Warnings:  scan.warnings(shown(r.Name)),
		Revisions: scan.trail.revisions,
		Applied:   scan.trail.applied,
	}, err
}

func checked(snapshot *Snapshot, err error) (*Snapshot, error) {
	if err != nil {
		return nil, err
	}
	return snapshot, CheckFields(snapshot.Schema.Fields, 1)
}

func shown(name string) string { return (&plan.Input{Patterns: []string{name}}).Name() }

// named adds the name of a table to an error, which may be nil.
func named(name string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("table %s: %w", shown(name), err)
}

func (s *tableSource) plan(ctx context.Context, snapshot *Snapshot, scan *Scan) (*layout, []plan.FileRange, error) {
	if err := scan.bind(snapshot.Schema, s.scannerFor(snapshot.Schema)); err != nil {
		return nil, nil, err
	}
	files, err := scan.run(ctx, snapshot)
	if err != nil {
		return nil, nil, err
	}
	l := &layout{Store: snapshot.Store.at(snapshot.ID), Schema: snapshot.Schema, Appended: scan.Since != ""}
	l.Schema.Fields = scan.used
	ranges, err := l.add(files)
	return l, ranges, err
}

func (s *tableSource) open(t *engine.Task, split plan.Split) (engine.Reader, error) {
	if len(split.Opaque) != 1 {
		return nil, Errorf("a split of the table has %d layouts, not one", len(split.Opaque))
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.layout == nil || s.encoded != split.Opaque[0] {
		l := new(layout)
		if err := json.Unmarshal([]byte(split.Opaque[0]), l); err != nil {
			return nil, Errorf("decode the table's layout: %w", err)
		}
		s.encoded, s.layout, s.scanner = split.Opaque[0], l, s.scannerFor(l.Schema)
	}
	return newReader(tablescan.Env{
		Context: t.Context(), Task: t, Start: input.ReadAhead[[]byte](t.Coroutine()), Share: t.Share, Warn: t.Warn, Reject: t.Reject, Dictionaries: true,
	}, s.layout, s.scanner, split), nil
}
