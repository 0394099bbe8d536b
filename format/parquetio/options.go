package parquetio

import (
	"errors"
	"fmt"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/format/internal/filename"
	"fletch/format/internal/jsontext"
	"fletch/format/internal/writecheck"
	"fletch/format/sink"
	"fletch/format/source"
	"fletch/internal/base/data/convert"
	"fletch/internal/base/plan/where"
)

// Option configures how Read reads files. The options of package source can be assigned to it.
type Option = source.OptionOf[options]

type options struct {
	partial    bool
	conditions where.Tree // all parts have to match
	err        error      // from invalid options
}

func newOptions(set []Option) *options {
	o := &options{}
	source.Configure(o, set...)
	return o
}

// Where reads only the rows that satisfy a comparison: Where("price", ">", 9.5). The comparisons are:
//
//	= !=         with one or more values: equal to any of them, or to none
//	< <= > >=    with one value
//	between      with the least and the greatest value, which both match
//	prefix       with one or more strings: the column begins with any of them
//	suffix       likewise: it ends with any of them
//	contains     likewise: it has any of them as a substring
//	if           with a function of the column's value, such as a func(string) bool: that returns true
//
// The function's parameter is a string, a number, a bool, a decimal, a date or a time. It gets only the rows that match the other conditions,
// and may be called once for many equal values. If it panics, the row fails as in engine.Filter.
//
// A null matches only Where(column, "=", nil). A row must match all Where options; AnyOf has alternatives. T need not have the column. If a
// file lacks it, its value comes from the file's directory names.
//
// A field of a struct is named with dots, as in "user.country". It is null where the struct is. A column with that whole name comes first.
//
// This is faster than engine.Filter: the other columns are decoded only for the rows that match, and parts of a file that can't match, by
// their statistics or Bloom filters, are not read. A value that can't be compared, such as a string with a number, fails the job.
//
// Values are compared as follows:
//
//   - Integers, floats and decimals compare by value. A FLOAT counts as the decimal that it prints as, unless it is
//     compared with a constant and its field is a float64. NaN matches only !=.
//   - A date counts as midnight in UTC.
//   - A UUID compares with text if its field is a string, with 16 bytes if it is a []byte, and otherwise with either.
//   - Conditions see stored values. For a field with a codec, or an enum that is read with source.Natural, pass the
//     stored form, such as "PAID".
//
// The planner may repeat a scan that a job uses twice. It never repeats one that has an "if" condition, or a field that
// a codec or a method decodes.
func Where(column, comparison string, values ...any) Option {
	return source.Own(func(o *options) {
		c, err := where.Parse(column, comparison, values)
		o.conditions.Parts, o.err = append(o.conditions.Parts, c), errors.Join(o.err, err)
	})
}

// Column is a value for Where that stands for another column of the row: Where("shipped", ">", Column("due")). Numbers and decimals can be
// compared with each other, dates with times, and strings with strings. A row in which either column is null does not match.
type Column = where.Column

// AnyOf reads only the rows that match at least one of the conditions, each of which is a Where, an AllOf or an AnyOf.
func AnyOf(conditions ...Option) Option { return combined("AnyOf", true, conditions) }

// AllOf reads only the rows that match all of the conditions. It makes one alternative of AnyOf out of several conditions.
func AllOf(conditions ...Option) Option { return combined("AllOf", false, conditions) }

func combined(name string, either bool, conditions []Option) Option {
	return source.Own(func(o *options) {
		inner := &options{conditions: where.Tree{Any: either}}
		source.Configure(inner, conditions...)
		if len(conditions) == 0 || len(inner.conditions.Parts) != len(conditions) {
			inner.err = fmt.Errorf("parquetio.%s takes one or more of Where, AnyOf and AllOf: give other options to Read itself", name)
		}
		o.conditions.Parts, o.err = append(o.conditions.Parts, inner.conditions), errors.Join(o.err, inner.err)
	})
}

// Partial allows a file to lack the columns of Optional fields, as files written before a column was added do. Those fields then have no
// value.
func Partial() Option { return source.Own(func(o *options) { o.partial = true }) }

const (
	writeOp     = "parquetio.Write"
	nanoseconds = "parquetio.Nanoseconds"
)

// Nanoseconds writes times in nanoseconds since 1970 instead of microseconds. Such columns cover the years 1677 to 2262, and Spark does not
// read them.
func Nanoseconds() sink.Option { return sink.Own(writeOp, nanoseconds) }

// AsBytes writes a column of strings as BYTE_ARRAY instead of STRING, which must be valid UTF-8. Read takes either into a string. A nested
// column is named with dots, as in "user.name" or, for a slice of KV, "labels.key". The elements of a slice have its name.
func AsBytes(column string) sink.Option { return writecheck.UTF8.Waive(writeOp, column) }

// AsList writes a slice of KV as a LIST of groups instead of a MAP, which must not have a key twice. Read takes either into a slice of KV.
// The column is named as for AsBytes.
func AsList(column string) sink.Option { return writecheck.UniqueKeys.Waive(writeOp, column) }

// timeNanos returns the unit in which times are written.
func timeNanos(options []sink.Option) int64 {
	if sink.Has(writeOp, nanoseconds, options...) {
		return 1
	}
	return 1000
}

// checkFileName refuses a condition on the field of source.FileName, because it would compare a column that the records do not get.
func checkFileName(records *arrow.Schema, field string, conditions where.Tree) error {
	at := filename.Index(records, field)
	for _, c := range conditions.Leaves() {
		for _, column := range columnsOf(c) {
			if at >= 0 && filename.Index(records, column) == at {
				return fmt.Errorf("the condition on column %q can't be checked, because source.FileName fills it: select files with the pattern, or use engine.Filter", column)
			}
		}
	}
	return nil
}

// checkTextOrder refuses to compare the order of texts that stand for other values, because "10" is less than "9".
func checkTextOrder(records *arrow.Schema, conditions where.Tree) error {
	for _, c := range conditions.Leaves() {
		if c.Is == where.Equal || c.Is == where.NotEqual || c.Prefix || c.ReadsValues() || c.Other == "" && (len(c.Values) == 0 || c.Values[0].Kind != where.Text) {
			continue
		}
		for _, column := range columnsOf(c) {
			if hasField(records.Fields(), column, func(f arrow.Field) bool { return jsontext.Marked(f, convert.Encoded) }) {
				return fmt.Errorf("the condition on column %q would compare texts, which need not sort as the field's values do: use engine.Filter", column)
			}
		}
	}
	return nil
}
