package attempt

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"fletch/engine/batch"
	"fletch/engine/coro"
	"fletch/engine/exec"
	"fletch/engine/plan/where"
	"fletch/internal/plan"
	"fletch/storage"
)

// files is a part that is a list of files. Each directory has a file, and gets another one when that reaches the target size. One file is
// open at a time.
type files struct {
	run      *run
	sink     int
	location *plan.Location
	parts    *storage.DirectoryParts

	directory string              // of the open file
	file      *storage.PartWriter // nil if none is open
	writer    exec.Writer
	shrinks   float64 // how much of what a full file's writer had buffered has reached the file
	syncing   []*coro.Future[plan.Part]
}

// noDirectory is the directory of files that are in the output itself.
const noDirectory = "."

// openFiles begins a part that is a list of files. Without directories, a task writes the records of all its partitions one after the other,
// so that small partitions share a file.
func (r *run) openFiles(sink, partition int, to *plan.Location) (sinkPart, error) {
	parts := storage.NewDirectoryParts(r.job.Outputs[sink], r.spec.Name, partition)
	for _, p := range r.parts {
		if first, ok := p.(*files); ok && first.sink == sink && len(to.By) == 0 {
			p := &sharedPart{first, parts}
			r.parts = append(r.parts, p)
			return p, nil
		}
	}
	f := &files{run: r, sink: sink, location: to, parts: parts, shrinks: 1}
	r.parts = append(r.parts, f)
	if len(to.By) > 0 {
		return f, nil
	}
	return f, r.job.Program.Guard(r.task, sink, func() error { return f.next(noDirectory) }) // an empty result has a file, too
}

// Write encodes a batch. If there are directories, its first column names that of all its rows.
func (f *files) Write(rec arrow.Record, _ []uint32) error {
	directory := noDirectory
	if len(f.location.By) > 0 && rec.NumRows() > 0 {
		directory = rec.Column(0).(*array.String).Value(0)
		columns := arrow.NewSchema(rec.Schema().Fields()[1:], nil)
		rec = array.NewRecord(columns, rec.Columns()[1:], rec.NumRows())
		defer rec.Release()
	}
	sliceRows := f.rowsPerSlice(rec)
	for from, rows := int64(0), rec.NumRows(); from < rows; from += sliceRows {
		if f.file == nil || directory != f.directory || f.isFull() {
			if err := f.next(strings.Clone(directory)); err != nil {
				return err
			}
		}
		some := rec.NewSlice(from, min(from+sliceRows, rows))
		err := f.writer.Write(some)
		f.file.AddRows(some.NumRows())
		some.Release()
		if err != nil {
			return err
		}
	}
	return nil
}

// rowsPerSlice returns how many rows to write before the size of the file is looked at again: about an eighth of it.
func (f *files) rowsPerSlice(rec arrow.Record) int64 {
	if f.location.FileBytes == 0 {
		return rec.NumRows()
	}
	rows, size := float64(rec.NumRows()), float64(batch.SizeOf(rec))
	return int64(max(1, min(rows, rows*float64(f.location.FileBytes)/8/size)))
}

// isFull reports whether the open file has reached the target size.
func (f *files) isFull() bool {
	return f.location.FileBytes > 0 && f.file.Size()+int64(f.shrinks*float64(f.buffered())) >= f.location.FileBytes
}

// buffered returns about how much is still going to be written to the open file.
func (f *files) buffered() int64 {
	if w, ok := f.writer.(exec.Buffered); ok {
		return w.Buffered()
	}
	return 0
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
				"pass it through strings.ToValidUTF8", strings.Join(f.location.By, ", ")))
		}
		f.writer, err = f.run.job.Program[f.sink].Encode(f.run.task, f.file)
	}
	return err
}

// end ends the open file, and begins to commit it.
func (f *files) end() error {
	if f.file == nil {
		return nil
	}
	file, directory, full, before, buffered := f.file, f.directory, f.isFull(), f.file.Size(), f.buffered()
	if err := f.writer.Close(); err != nil {
		return err
	}
	if full && buffered > 0 {
		f.shrinks = min(1, float64(file.Size()-before)/float64(buffered))
	}
	f.file, f.writer = nil, nil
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

// close ends the last file, unless more partitions follow that share it.
func (f *files) close() error {
	if len(f.location.By) == 0 && !f.run.last {
		return nil
	}
	return f.run.job.Program.Guard(f.run.task, f.sink, f.end)
}

func (f *files) commit() *coro.Future[plan.Part] {
	if err := f.sync(); err != nil {
		failed := new(coro.Future[plan.Part])
		failed.Complete(plan.Part{}, err)
		return failed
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

// sharedPart is the part of a partition whose records are in the files of an earlier part.
type sharedPart struct {
	*files
	none *storage.DirectoryParts // stays empty
}

func (s *sharedPart) commit() *coro.Future[plan.Part] {
	return s.run.beginCommit(s.sink, s.none.Commit)
}

func (s *sharedPart) discard() error { return s.none.Discard() }
