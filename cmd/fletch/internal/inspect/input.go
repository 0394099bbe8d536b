// Package inspect finds out what an input holds, without a job: its format, the options and the Go type with which a job reads it, its
// number of rows and its first records. It reads metadata or a sample, always with the readers of jobs, which package probe makes
// available. Its own part is guessing and printing.
package inspect

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"reflect"
	"slices"
	"strings"

	"fletch/format/source"
	"fletch/format/textio"
	"fletch/format/warcio"
	"fletch/internal/base/files/jobinput"
	"fletch/internal/base/files/pathname"
	"fletch/internal/base/plan"
	"fletch/internal/driver/probe"
)

// Input is what is known about a table, or about the files of a pattern.
type Input struct {
	Pattern  string
	Format   string // one of Formats, or Checkpoint
	Snapshot string // the version of a table
	Record   *probe.Column
	// Options are the Go expressions that the format's Read needs.
	Options   []string
	Files     int
	Bytes     int64
	Rows      int64
	Estimated bool // Rows is
	// Sampled is the number of records from which the types of CSV and JSON were inferred.
	Sampled int64
	// Guesses are sentences about what is uncertain. They quote no record.
	Guesses []string
	// Failure is a sentence about what the sample has that fails a job. It may be empty.
	Failure string

	config   Config
	files    []plan.FileRange // each as a whole
	reader   probe.Format
	arrays   bool     // see probe.Request.Arrays
	partial  bool     // some files lack columns
	inferred []string // the names of the columns whose types were inferred
	piped    bool     // see IsPipe
	unended  bool     // only the beginning of the pipe was read, so Rows and Bytes are lower bounds

	checkpoint *storedCheckpoint // nil unless that is the format
	recorded   recordedDialect   // zero unless the input is an output that has one
}

// Open examines the table, the files or the pipe that a pattern names.
func Open(ctx context.Context, pattern string, config Config) (in *Input, err error) {
	if IsPipe(pattern) {
		in, err = openPipe(ctx, pattern, config)
	} else {
		in = &Input{Pattern: pattern, config: config}
		err = in.examine(ctx)
	}
	if err != nil {
		return nil, advise(err)
	}
	return in, in.checkStrings()
}

func (in *Input) examine(ctx context.Context) (err error) {
	if in.Format, err = in.tableFormat(ctx); err != nil {
		return err
	}
	if in.IsTable() {
		return in.examineTable(ctx)
	}
	return in.examineFiles(ctx)
}

func (in *Input) examineFiles(ctx context.Context) error {
	if err := in.list(ctx); err != nil {
		return err
	}
	if err := in.findCheckpoint(ctx); err != nil {
		return err
	}
	if in.checkpoint != nil {
		in.describeCheckpoint()
		return nil
	}
	in.useRecordedDialect(ctx)
	first, err := in.detectFormat(ctx)
	if err != nil {
		return err
	}
	if in.config.Encoding != "" && !slices.Contains([]string{Text, CSV, JSON}, in.Format) {
		return fmt.Errorf("input %s is %s: leave out --encoding", in.Pattern, titles[in.Format])
	}
	switch in.Format {
	case Parquet, Arrow:
		err = in.describe(ctx)
	case CSV:
		err = in.inferCSV(ctx, first)
	case JSON:
		err = in.inferJSON(ctx, first)
	case WARC:
		err = in.sampleFixed(ctx, probe.With[warcio.Option](), warcRecord())
	default:
		err = in.sampleFixed(ctx, probe.With[textio.Option](), &probe.Column{Name: "line", Type: probe.String})
	}
	if in.config.Encoding != "" {
		in.Options = append(in.Options, fmt.Sprintf("source.Encoding(%q)", in.config.Encoding))
	}
	return err
}

// sampleFixed samples a format whose records need no inference.
func (in *Input) sampleFixed(ctx context.Context, reader probe.Format, record *probe.Column) error {
	in.reader, in.Record = reader, record
	parts, err := in.sample(ctx, func(head) (probe.Format, *probe.Column) { return in.reader, in.Record })
	in.count(parts)
	return err
}

// warcRecord returns the columns of warcio.Record.
func warcRecord() *probe.Column {
	types := map[reflect.Kind]probe.Type{
		reflect.String: probe.String, reflect.Int64: probe.Int, reflect.Struct: probe.Time,
	}
	record := &probe.Column{Type: probe.Struct}
	for f := range reflect.TypeFor[warcio.Record]().Fields() {
		record.Inner = append(record.Inner, &probe.Column{Name: f.Tag.Get("fletch"), Type: types[f.Type.Kind()]})
	}
	return record
}

// source returns a graph that reads the input. Without knowing the format, it assumes the one for which tables are looked for most
// thoroughly, and whose files are not opened.
func (in *Input) source() *plan.Graph {
	files := &plan.Input{Patterns: []string{in.JobPattern()}, Cut: plan.CutBlocks}
	return &plan.Graph{Nodes: []plan.Node{{Kind: plan.Source, Op: "parquetio.Read", Source: files}}}
}

// list finds the files as a job does. So it also refuses a URL with a secret, which messages and generated code would repeat.
func (in *Input) list(ctx context.Context) error {
	splits, err := jobinput.Splits(ctx, in.source(), []plan.Stage{{}})
	if err != nil {
		return cmp.Or(errors.Unwrap(err), err) // without the name of the operator
	}
	for _, split := range splits[0] {
		for _, f := range split.Files {
			if f.Offset == 0 {
				f.Length, f.Blocks = f.Size, false
				f.Encoding = source.EncodingOf(source.Encoding(in.config.Encoding))
				if in.unended {
					f.DamagedAt = probe.Unended
				}
				in.files = append(in.files, f)
			}
		}
	}
	if in.Files, in.Bytes = len(in.files), sizeOf(in.files); in.Files == 0 {
		return fmt.Errorf("input %s is the output of a job without records, so it has no columns", in.Pattern)
	}
	return nil
}

func sizeOf(files []plan.FileRange) (size int64) {
	for _, f := range files {
		size += f.Size
	}
	return size
}

// Absolute returns a pattern that names the same files from any directory.
func (in *Input) Absolute() (string, error) {
	g := in.source()
	err := pathname.AbsoluteInputs(g)
	return g.Nodes[0].Source.Patterns[0], err
}

// Remote reports whether the input is in a store or on a web server.
func (in *Input) Remote() bool {
	return strings.Contains(in.Pattern, "://") && !strings.HasPrefix(in.Pattern, "file://")
}

// maxFiles returns how many files can be opened in a fraction of a second.
func (in *Input) maxFiles() int {
	if in.Remote() {
		return 64
	}
	return 1000
}

// estimate scales the rows, which are those in so many bytes, to the whole input. More than three digits would claim a precision that the
// result lacks.
func (in *Input) estimate(bytes float64) {
	rows := float64(in.Rows) * max(float64(in.Bytes)/max(bytes, 1), 1)
	unit := math.Pow10(max(int(math.Log10(rows+1))-2, 0))
	in.Rows, in.Estimated = int64(math.Round(rows/unit)*unit), true
}

// spread returns up to n elements that are evenly spaced, with the first and the last one. n is at least 2.
func spread[E any](all []E, n int) []E {
	if len(all) <= n {
		return all
	}
	some := make([]E, n)
	for i := range some {
		some[i] = all[i*(len(all)-1)/(n-1)]
	}
	return some
}
