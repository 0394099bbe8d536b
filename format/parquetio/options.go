package parquetio

import (
	"errors"
	"fmt"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/plan/where"
	"fletch/format/internal/dirs"
	"fletch/format/internal/jsontext"
	"fletch/format/internal/names"
	"fletch/format/internal/strict"
	"fletch/format/sink"
	"fletch/internal/convert"
)

// Option configures how Read reads files.
type Option func(*options)

type options struct {
	dirs.Selection
	natural    bool
	partial    bool
	conditions []where.Condition
}

func newOptions(pattern string, set []Option) *options {
	o := &options{Selection: dirs.Selection{Patterns: []string{pattern}}}
	for _, option := range set {
		option(o)
	}
	return o
}

// Where reads only the rows that satisfy a comparison: Where("price", ">", 9.5). The comparisons are = != < <= > >=. With several values, =
// matches any of them and != none of them. A null matches only Where(column, "=", nil). A row must match all Where options. T need not have
// the column. If a file lacks it, its value comes from the file's directory names.
//
// Parts of a file that can't match, by their statistics or Bloom filters, are not read. So this is faster than engine.Filter where the rows
// are sorted or clustered by the column. A value that can't be compared, such as a string with a number, fails the job.
func Where(column, comparison string, values ...any) Option {
	return func(o *options) {
		c, err := where.New(column, comparison, values)
		o.conditions, o.Err = append(o.conditions, c), errors.Join(o.Err, err)
	}
}

// InDirectories reads only the files in matching Hive-style directories: InDirectories("year", ">=", 2025) reads events/year=2026/. It takes
// the same arguments as Where. The other directories are not even listed. Empty strings and missing values have the same name, which is read
// if either matches.
func InDirectories(column, comparison string, values ...any) Option {
	return func(o *options) { o.InDirectories(column, comparison, values) }
}

// Partial allows a file to lack the columns of Optional fields, as files written before a column was added do. Those fields then have no
// value.
func Partial() Option { return func(o *options) { o.partial = true } }

// Also adds further input patterns to Read. A file that several of them match is read once.
func Also(patterns ...string) Option {
	return func(o *options) { o.Patterns = append(o.Patterns, patterns...) }
}

const (
	writeOp     = "parquetio.Write"
	nanoseconds = "parquetio.Nanoseconds"
)

// Nanoseconds writes times in nanoseconds since 1970 instead of microseconds. Such columns cover the years 1677 to 2262, and Spark does not
// read them.
func Nanoseconds() sink.Option { return sink.Own(writeOp, nanoseconds) }

// AsBytes writes a column of strings as BYTE_ARRAY instead of STRING, which must be valid UTF-8. Read takes either into a string. A nested
// column is named with dots, as in "user.name" or, for a slice of KV, "labels.key". The elements of a slice have its name.
func AsBytes(column string) sink.Option { return strict.UTF8.Waive(writeOp, column) }

// AsList writes a slice of KV as a LIST of groups instead of a MAP, which must not have a key twice. Read takes either into a slice of KV.
// The column is named as for AsBytes.
func AsList(column string) sink.Option { return strict.UniqueKeys.Waive(writeOp, column) }

// timeNanos returns the unit in which times are written.
func timeNanos(options []sink.Option) int64 {
	if sink.Has(writeOp, nanoseconds, options...) {
		return 1
	}
	return 1000
}

// Natural reads types as they describe themselves, as sink.Natural writes them: columns by the names of json tags, an enum or a UUID from its
// text, a sql.Null from a column with nulls.
func Natural() Option { return func(o *options) { o.natural = true } }

// checkTextOrder refuses to compare the order of texts that stand for other values, because "10" is less than "9".
func checkTextOrder(records *arrow.Schema, conditions []where.Condition) error {
	for _, c := range conditions {
		encoded := func(f arrow.Field) bool {
			return names.Matches(f.Name, c.Column) && jsontext.Marked(f, convert.Encoded)
		}
		if c.Is != where.Equal && c.Is != where.NotEqual && len(c.Values) > 0 && c.Values[0].Kind == where.Text && slices.ContainsFunc(records.Fields(), encoded) {
			return fmt.Errorf("the condition on column %q would compare texts, which need not sort as the field's values do: use engine.Filter", c.Column)
		}
	}
	return nil
}
