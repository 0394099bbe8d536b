package source

import (
	"errors"
	"fmt"

	"golang.org/x/text/encoding"

	"fletch/internal/base/plan/where"
)

// Option is an option that every format takes. It is an unnamed type, which makes it assignable to each OptionOf. A slice of options
// needs the type of its format: []csvio.Option{source.Natural(), csvio.NoHeader()}.
type Option = func(*options)

type options struct {
	patterns         []string
	directories      []where.Condition
	tablesAsFiles    bool
	onlyNew          bool
	keepBeforeDamage bool
	natural          bool
	encoding         encoding.Encoding
	fileName         string // the field
	columns          []renaming
	own              []ownOption
	err              error
}

func newOptions[O ~Option](set []O) *options {
	o := &options{}
	for _, option := range set {
		if option != nil {
			option(o)
		}
	}
	return o
}

// Also adds further input patterns. A file that several of them match is read once.
func Also(patterns ...string) Option {
	return func(o *options) { o.patterns = append(o.patterns, patterns...) }
}

// InDirectories reads only the files in matching Hive-style directories: InDirectories("year", ">=", 2025) reads events/year=2026/. Other
// directories are not even listed. The comparisons are:
//
//	= !=         with one or more values: equal to any of them, or to none
//	< <= > >=    with one value
//	between      with the least and the greatest value, which both match
//	prefix       with one string
//
// Empty strings and missing values (nil) share one directory name, which is read if either matches.
//
// Comparisons follow the type of the column's field. A value of the wrong kind, such as day=unknown for a date, matches
// only !=. The option also works for text and whole files, whose records have no such columns.
//
// Conditions see stored values. For a field with a codec, or an enum that is read with [Natural], pass the stored form.
func InDirectories(column, comparison string, values ...any) Option {
	return func(o *options) {
		t, err := where.Parse(column, comparison, values)
		for _, c := range t.Leaves() {
			o.directories = append(o.directories, c.Condition)
			if err == nil && c.ReadsValues() {
				err = fmt.Errorf("the condition on column %q: InDirectories does not take %q: use a pattern, or engine.Filter", column, comparison)
			}
			if err == nil && (t.Any || c.Other != "") { // a plan has only conditions that all have to match
				err = fmt.Errorf("the condition on column %q: InDirectories takes neither several prefixes nor another column", column)
			}
		}
		o.err = errors.Join(o.err, err)
	}
}

// FileName fills a string field of each record with the name of its file: the absolute path, the URL without a store's options, or
// "standard input". The field is named like its column, and is not read from the files, even if they have such a column. The records of
// textio.ReadLines and of package fileio have the name without this option.
//
// The field must be a top-level string or Optional[string], and not the only field. JSON records that are maps or have
// an UnmarshalJSON method are not supported. With csvio.NoHeader, the field takes no position. parquetio.Where rejects
// it: use the pattern, or engine.Filter.
func FileName(field string) Option {
	return func(o *options) {
		if field == "" || o.fileName != "" {
			o.err = errors.Join(o.err, errors.New("give source.FileName once, with the name of a field"))
		}
		o.fileName = field
	}
}

// OnlyNewFiles reads only the files that the job's outputs have not consumed in earlier runs. Each output stores the list of these files in
// the same atomic action as its records. So all outputs must append or upsert, and be directories, PostgreSQL tables or connectors that store
// state. A consumed file that has changed is an error. See docs/guide/runs.md.
//
// A file is identified by its path and its version: the size, and the modification time or a store's ETag. So a new
// directory each day may have the same file names. A consumed file may be deleted, or moved on its disk with its
// modification time.
//
// A new file stops the job if it begins with the content of another one, judged by the first 32 KiB after
// decompression: see engine.AllowEqualFiles. Files without records are exempt, such as a CSV header alone. In WARC,
// fileio and your own formats, only empty files are.
//
// A glob such as in/* must not change its meaning between runs. So the job fails in two cases, until the glob ends in a
// slash or no longer matches the directories:
//
//   - It matches only directories, and the job has consumed files, but none in these.
//   - It matches new files but no consumed one, and directories that still have consumed files.
func OnlyNewFiles() Option { return func(o *options) { o.onlyNew = true } }

// KeepBeforeDamage keeps the whole records before the damage of a file that --max-failed-records quarantines. Without
// it, such a file contributes no records. It keeps:
//
//   - of truncated compressed text, the complete records, although no checksum covers the last ones
//   - of corrupt compressed text, only the earlier members of gzip, because corruption may begin long before it is
//     found
//   - of a WARC file that ends within a record, and of a damaged protobuf file, the earlier records; if the damage is
//     inside sound compression, the reported loss is the whole file's size
//   - of Parquet and Arrow, the row groups or batches before the damaged one, but nothing of a file without a valid
//     footer
func KeepBeforeDamage() Option { return func(o *options) { o.keepBeforeDamage = true } }

// TablesAsFiles reads the files of a Delta Lake, Iceberg or Hudi table, or of a Spark streaming output, as they are, with any deleted,
// outdated or uncommitted rows. Without it, such an input is an error unless its metadata proves that the files hold the current rows.
// Package fileio always reads the files as they are.
//
// Without the option, these are accepted:
//
//   - A Delta Lake table whose log is complete from version 0, without deletion vectors or mapped column names, if the
//     pattern matches only live files and none is missing.
//   - An Iceberg table without delete files or renamed columns, if the count and size of the data files match the
//     current snapshot of the highest metadata version, and InDirectories would not misread names such as p=a+b.
//   - A Spark streaming output, if the pattern matches only committed files and none is missing. Unless the job reads
//     all of it, only the files in its root and its partition directories count as belonging to it.
//
// A table is rejected above 10,000 commits, 128 MiB of log or 500,000 files. In a store, the check takes up to four
// concurrent listings for each directory above the input.
//
// The option also reads a part of another job's output whose size differs from that in its _SUCCESS.
func TablesAsFiles() Option { return func(o *options) { o.tablesAsFiles = true } }

// Natural reads types as they describe themselves, as sink.Natural writes them: columns by the names of json tags, an enum or a UUID from its
// text, a sql.Null from a column with nulls. In JSON, only the last makes a difference. Text and whole files have no other form.
func Natural() Option { return func(o *options) { o.natural = true } }
