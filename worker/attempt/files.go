package attempt

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"strings"
	"unicode/utf8"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"fletch/engine/coro"
	"fletch/engine/exec"
	"fletch/internal/base/files/partfile"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/plan"
	"fletch/internal/base/plan/where"
)

// files is a part that is a list of files. Each directory has a file, and gets another one when that reaches the target size or
// number of rows. Without directories, the operator says where files begin. One file is open at a time.
type files struct {
	run      *run
	sink     int
	location *plan.Location
	parts    *publish.DirectoryParts

	directory string           // of the open file
	file      *partfile.Writer // nil if none is open
	writer    exec.Writer
	rows      int64   // of the open file
	shrinks   float64 // how much of what a full file's writer had buffered has reached the file
	syncing   []*coro.Future[plan.Part]
}

// noDirectory is the directory of files that are in the output itself.
const noDirectory = "."

// openFiles begins a part that is a list of files.
func (r *run) openFiles(sink, partition int, to *plan.Location) sinkPart {
	f := &files{run: r, sink: sink, location: to, parts: publish.NewDirectoryParts(r.job.Outputs[sink], r.spec.Name, partition), shrinks: 1}
	r.parts = append(r.parts, f)
	return f
}

// Write encodes a batch. If there are directories, its first column names that of all its rows.
func (f *files) Write(rec arrow.Record, _ []uint32) error {
	switch {
	case rec == exec.NextFile:
		return f.next(noDirectory)
	case len(f.location.By) == 0:
		return f.encode(rec)
	case rec.NumRows() == 0:
		return nil
	}
	directory := rec.Column(0).(*array.String).Value(0)
	rec = array.NewRecord(arrow.NewSchema(rec.Schema().Fields()[1:], nil), rec.Columns()[1:], rec.NumRows())
	defer rec.Release()
	if f.location.FileBytes == 0 {
		return f.writeIn(directory, rec)
	}
	return exec.EachSlice(rec, f.location.FileBytes/8, func(some arrow.Record, _ int64) error { return f.writeIn(directory, some) })
}

// writeIn adds rows to the files of a directory.
func (f *files) writeIn(directory string, rec arrow.Record) error {
	limit := cmp.Or(f.location.FileRows, math.MaxInt64)
	for from := int64(0); from < rec.NumRows(); {
		if f.file == nil || directory != f.directory || f.rows == limit || f.isFull() {
			if err := f.next(strings.Clone(directory)); err != nil {
				return err
			}
		}
		some := rec.NewSlice(from, from+min(rec.NumRows()-from, limit-f.rows))
		from += some.NumRows()
		err := f.encode(some)
		if some.Release(); err != nil {
			return err
		}
	}
	return nil
}

func (f *files) encode(rec arrow.Record) error {
	f.rows += rec.NumRows()
	f.file.AddRows(rec.NumRows())
	return f.writer.Write(rec)
}

// isFull reports whether the open file has reached the target size.
func (f *files) isFull() bool {
	return f.location.FileBytes > 0 && f.file.Size()+int64(f.shrinks*float64(exec.BufferedBy(f.writer))) >= f.location.FileBytes
}

// next begins another file.
func (f *files) next(directory string) error {
	err := f.end()
	if err == nil {
		f.file, err = f.parts.Create(directory)
	}
	if err == nil {
		f.file.SetContext(f.run.storing)
		if f.directory = directory; !utf8.ValidString(where.Unescape(directory)) {
			f.run.task.Warnings.Add(f.sink, fmt.Sprintf("a value in the columns %s of sink.By is not UTF-8, so DuckDB refuses the names of the directories: "+
				"name the encoding of the input with source.Encoding", strings.Join(f.location.By, ", ")))
		}
		f.writer, err = f.run.newWriter(f.sink, f.file)
	}
	return err
}

// end ends the open file, and begins to commit it.
func (f *files) end() error {
	if f.file == nil {
		return nil
	}
	file, directory, full, before, buffered := f.file, f.directory, f.isFull(), f.file.Size(), exec.BufferedBy(f.writer)
	if err := f.writer.Close(); err != nil {
		return err
	}
	if full && buffered > 0 {
		f.shrinks = min(1, float64(file.Size()-before)/float64(buffered))
	}
	f.file, f.writer, f.rows = nil, nil, 0
	done := f.run.beginCommit(f.sink, func() (plan.Part, error) { return plan.Part{}, f.parts.Add(directory, file) })
	f.syncing = append(f.syncing, done)
	return f.run.limitCommits(done)
}

// sync waits until the files are committed. Of several errors it returns the first, as a full disk has many.
func (f *files) sync() (err error) {
	for _, done := range f.syncing {
		_, failed := coro.Join(f.run.coroutine, done)
		err = cmp.Or(err, failed)
	}
	return err
}

// close ends the last file.
func (f *files) close() error {
	return f.run.job.Program.Guard(f.run.task, f.sink, f.end)
}

func (f *files) commit() *coro.Future[plan.Part] {
	if err := f.sync(); err != nil {
		return completed(plan.Part{}, err)
	}
	return f.run.beginCommit(f.sink, f.parts.Commit)
}

func (f *files) discard() error {
	f.sync() //nolint:errcheck // a file that could not be committed is gone
	var err error
	if f.file != nil {
		err = f.file.Discard()
	}
	return errors.Join(err, f.parts.Discard())
}
