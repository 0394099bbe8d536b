// Package sink provides the output options that all formats share, as in csvio.WriteWith(rows, dir, sink.Replace(),
// sink.Zstd()). Formats of your own can have the same options: see Apply.
package sink

import (
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"

	"fletch/engine"
	"fletch/internal/base/plan"
)

// Option changes how an output is written.
type Option func(*options)

type options struct {
	pack         *compressor // nil: the files are not compressed
	formatOption []formatOption
	mode         plan.Mode
	by           []string
	size, rows   int64 // of each file; 0 for any
	files        int
	copyOf       string
	byManifest   bool
	partitions   bool // ReplacePartitions
	err          error
}

func newOptions(set []Option) *options {
	o := &options{}
	for _, option := range set {
		option(o)
	}
	return o
}

// Replace atomically replaces an existing output when the job succeeds: readers see all of the old output or all of the new
// one. Part names contain the job's ID, so that readers can't mix the parts of two jobs.
// On NFS, add [CommitByManifest].
func Replace() Option { return exists(plan.Replace) }

// Append atomically adds the parts to an existing output. Their names contain the job's ID.
//
// On a file system, it swaps two directories atomically. NFS can't do that, so add [CommitByManifest] there.
//
// The job fails if its columns are incompatible with those of the latest part that has rows, or if it can't read that
// part. For CSV and JSON, it looks at the header and 200 records, or up to 1 MiB while some field is in none of them.
// To append to parts whose _SUCCESS is lost, without its record of earlier runs, create an empty one.
func Append() Option { return exists(plan.Append) }

// ReplacePartitions atomically replaces each partition for which the job has a record, and keeps all others, even with
// --overwrite. So a partition whose new result is empty keeps its old rows. It works for tables, and for directories
// with [By]. The job can't read only what is new. A late retry spares the partitions that a later run has replaced.
//
// A directory is committed as with [Append], and keeps its format, its columns and its quarantined records. The job
// can't read it. A replaced partition loses the parts of Fletch and of Spark. If it has another data file, or another
// program has spelled its name differently, as in month=01 for month=1, the commit fails and leaves it as it was.
func ReplacePartitions() Option { return func(o *options) { o.partitions = true } }

func exists(mode plan.Mode) Option {
	return func(o *options) {
		if o.mode != 0 && o.mode != mode {
			o.err = errors.New("the output can't both replace and extend an earlier one: give sink.Replace or sink.Append")
		}
		o.mode = mode
	}
}

// CommitByManifest commits an output on a file system as in an object store: the parts appear one by one in the
// directory, and writing _SUCCESS commits them. So Replace and Append work on NFS, the directory stays in its place,
// and an append does not link the existing files.
//
// Fletch's readers still see the old output or the new one. A program that reads dir/*.csv during a commit, or after a
// crash, may see only some of the new parts, or both the old and the new ones. Only one job at a time can write the
// output. The option has no effect on stores and tables.
//
// A job fails when it begins if the file system lacks hard links or atomic renames. On Linux, it also refuses sshfs,
// and mounts with nocto, cache=loose or cache=fscache. It can't detect other caches. It needs no locks.
func CommitByManifest() Option {
	return func(o *options) { o.byManifest = true }
}

// CopyOf says that the output is a copy of another one, all of which the job reads: for example, in fewer and larger files. The copy takes
// over the original's consumed files, positions and names of runs, so the jobs that have appended to the original can continue with it. With
// Replace, original may be the output itself. The job then fails if anything is appended while it runs, or if a part
// has a column that the job does not read. To drop a column, read it, and Map the records to a narrower type.
//
// The job must keep the original's format and By, and have no other output. It may sort or remove records. A damaged
// file or an overlong record fails it even with --max-failed-records. _quarantine.jsonl is not copied, so move it away
// before you compact in place. The runs whose parts were compacted can't be redone.
func CopyOf(original string) Option {
	return func(o *options) {
		if original == "" {
			o.err = errors.New(`sink.CopyOf(""): name the directory that the job reads`)
		}
		o.copyOf = original
	}
}

// By partitions the output by columns, in the Hive layout that Spark, DuckDB and Polars also use: dir/country=DE/year=2026/part-00000.csv.
// The values are stored in the directory names, not in the files. The columns must be strings, integers, bools or dates, or Optionals of these, or
// pointers to them. For a table, see iceberg.Create and delta.Create.
func By(columns ...string) Option {
	return func(o *options) { o.by = append(o.by, columns...) }
}

// FileSize sets the size of the files in bytes, after compression: FileSize(128<<20) for 128 MiB. The size is estimated, and usually met
// within a tenth. The last file has the rest, and records are never split. With By, this holds for each directory.
//
// Like FileRows and Files, it keeps the order of the records, and stores them in temporary space first: see docs/guide/outputs.md.
// For a table it does neither: each task ends its own files at that size, so its last one is smaller.
//
// Without By, it encodes records an extra time to learn their size: all of them if the target is below 16 MiB, and an
// eighth of them if it is 64 MiB or more. Very large records make the size less accurate.
func FileSize(bytes int64) Option {
	return func(o *options) {
		if bytes <= 0 {
			o.err = fmt.Errorf("sink.FileSize(%d): give a size in bytes, such as 128<<20, or leave out the option", bytes)
		}
		o.size = bytes
	}
}

// FileRows gives each file exactly n records. The last one has the rest. With By, this holds for each directory.
func FileRows(n int64) Option {
	return func(o *options) {
		if n <= 0 {
			o.err = fmt.Errorf("sink.FileRows(%d): give a positive number, or leave out the option", n)
		}
		o.rows = n
	}
}

// Files writes exactly n files, whose numbers of records differ by one at most. If there are fewer records, some files have none.
func Files(n int) Option {
	return func(o *options) {
		if n <= 0 {
			o.err = fmt.Errorf("sink.Files(%d): give a positive number, or leave out the option", n)
		}
		o.files = n
	}
}

// conflict returns an error if options contradict each other.
func (o *options) conflict() error {
	switch {
	case o.partitions && o.mode != plan.Create:
		return errors.New("give only one of sink.Append, sink.Replace and sink.ReplacePartitions")
	case o.partitions && o.copyOf != "":
		return errors.New("sink.CopyOf copies a whole output: give it sink.Replace instead of sink.ReplacePartitions")
	case o.size > 0 && o.rows > 0, o.files > 0 && (o.size > 0 || o.rows > 0):
		return errors.New("give only one of sink.FileSize, sink.FileRows and sink.Files")
	case o.files > 0 && len(o.by) > 0:
		return errors.New("with sink.By, the records decide the number of files: replace sink.Files by sink.FileRows or sink.FileSize")
	}
	return nil
}

// Natural writes types as they describe themselves, and not by their Go structure: columns have the names of json tags, the fields of
// embedded structs are columns of the record, an enum or a UUID is its text, and a sql.Null is a column with nulls. In JSON, only the last
// makes a difference. Read such files with source.Natural.
func Natural() Option { return Own("", "sink.Natural()") }

// formatOption is an option specific to one format.
type formatOption struct{ op, name string }

// Own returns an option specific to the format whose sinks are named op. Other formats reject it, unless op is empty.
func Own(op, name string) Option {
	return func(o *options) { o.formatOption = append(o.formatOption, formatOption{op, name}) }
}

// Has reports whether an option of a format is among the given ones.
func Has(op, name string, set ...Option) bool {
	return slices.Contains(newOptions(set).formatOption, formatOption{op, name})
}

// Given returns the names of a format's options that are among the given ones.
func Given(op string, set ...Option) (names []string) {
	for _, o := range newOptions(set).formatOption {
		if o.op == op {
			names = append(names, o.name)
		}
	}
	return names
}

// Columns returns the schema of the written files: the records' columns, except those that By names.
func Columns(records *arrow.Schema, set ...Option) *arrow.Schema {
	return engine.FileColumns(records, newOptions(set).by)
}

// compressor compresses the files of an output.
type compressor struct {
	suffix string
	memory int64 // that a compressor allocates
	open   func(io.Writer) (io.WriteCloser, error)
}

func pack(p *compressor) Option {
	return func(o *options) {
		if o.pack != nil {
			o.err = fmt.Errorf("the output would be compressed twice (%s%s): give one option that compresses it", o.pack.suffix, p.suffix)
		}
		o.pack = p
	}
}

// Zstd compresses the files with zstd, whose names then end in .zst. They are smaller than those of Gzip, and take about as
// long to write and much less to read.
func Zstd() Option {
	return pack(&compressor{suffix: ".zst", memory: 3 << 20, open: func(w io.Writer) (io.WriteCloser, error) {
		return zstd.NewWriter(w,
			zstd.WithEncoderLevel(zstd.SpeedFastest),
			zstd.WithWindowSize(1<<20),
			zstd.WithEncoderConcurrency(1), // no goroutines: other tasks use the other cores
		)
	}})
}

// Gzip compresses the files with gzip, whose names then end in .gz. Every program reads them.
func Gzip() Option {
	return pack(&compressor{suffix: ".gz", memory: 1 << 20, open: func(w io.Writer) (io.WriteCloser, error) {
		return gzip.NewWriterLevel(w, gzip.BestSpeed)
	}})
}

// ApplyPacked is Apply for formats whose files can't be compressed as a whole, such as Parquet and Arrow. It rejects Zstd and Gzip.
func ApplyPacked[T any](s engine.Sink[T], set ...Option) engine.Sink[T] {
	if newOptions(set).pack != nil {
		s.Err = errors.Join(s.Err, fmt.Errorf("other programs could not read the files of %s if they were compressed as a whole: "+
			"leave out sink.Zstd or sink.Gzip", s.Op))
	}
	return Apply(s, set...)
}

// Apply returns a sink with options. It is for formats, which pass the result to engine.To.
func Apply[T any](s engine.Sink[T], set ...Option) engine.Sink[T] {
	o := newOptions(set)
	s.Err = errors.Join(s.Err, o.err, o.conflict())
	for _, other := range o.formatOption {
		if other.op != s.Op && other.op != "" {
			s.Err = errors.Join(s.Err, fmt.Errorf("%s is an option of %s: leave it out", other.name, other.op))
		}
	}
	s.Location.Mode, s.Location.By, s.Location.CopyOf = o.mode, o.by, o.copyOf
	s.Location.ByManifest = o.byManifest
	if o.partitions {
		s.Location.Mode = plan.Append
		s.Location.ReplacesPartitions = true
	}
	s.Location.FileBytes, s.Location.FileRows, s.Location.Files = o.size, o.rows, o.files
	if o.pack == nil {
		return s
	}
	s.Location.Suffix += o.pack.suffix
	open := s.Open
	s.Open = func(t *engine.Task, w io.Writer) (engine.Writer, error) {
		if err := t.Hold(o.pack.memory); err != nil {
			return nil, err
		}
		packed, err := o.pack.open(w)
		if err != nil {
			return nil, err
		}
		plain, err := open(t, packed)
		if err != nil {
			return nil, err
		}
		return &writer{Writer: plain, packed: packed, drop: func() { t.Drop(o.pack.memory) }}, nil
	}
	return s
}

// writer writes a compressed part.
type writer struct {
	engine.Writer
	packed io.Closer
	drop   func() // returns the compressor's memory
}

// Unwrap returns the format's writer.
func (w *writer) Unwrap() engine.Writer { return w.Writer }

// Close ends the compressed data after the format has written its end.
func (w *writer) Close() error {
	err := errors.Join(w.Writer.Close(), w.packed.Close())
	w.drop()
	return err
}
