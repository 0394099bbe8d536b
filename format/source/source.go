// Package source provides the input options that all formats share, as in
//
//	csvio.Read[sale](job, "sales/", source.InDirectories("year", "=", 2026), csvio.Delimiter(';'))
//
// Each format has its own type of option, so the compiler refuses csvio.Delimiter in parquetio.Read. The options of this package can be
// assigned to all of these types. Formats of your own can have the same options: see Apply. docs/reference/inputs.md describes the options.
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
func OnlyNewFiles() Option { return func(o *options) { o.onlyNew = true } }

// KeepBeforeDamage keeps the whole records before the damage of a file that --max-failed-records quarantines. Without it, such a file
// contributes no records. See "Damaged files" in docs/reference/inputs.md.
func KeepBeforeDamage() Option { return func(o *options) { o.keepBeforeDamage = true } }

// TablesAsFiles reads the files of a Delta Lake, Iceberg or Hudi table, or of a Spark streaming output, as they are, with any deleted,
// outdated or uncommitted rows. Without it, such an input is an error unless its metadata proves that the files hold the current rows.
// Package fileio always reads the files as they are.
func TablesAsFiles() Option { return func(o *options) { o.tablesAsFiles = true } }

// Natural reads types as they describe themselves, as sink.Natural writes them: columns by the names of json tags, an enum or a UUID from its
// text, a sql.Null from a column with nulls. In JSON, only the last makes a difference. Text and whole files have no other form.
func Natural() Option { return func(o *options) { o.natural = true } }
