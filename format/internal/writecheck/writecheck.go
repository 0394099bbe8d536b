// Package writecheck checks what formats require of their columns, and Go values may break: a string is UTF-8, and a
// map has each key once. A record fails if readers would get other values. If they would only refuse the file, it is
// written with a warning. An option makes a writer use a type that allows such values, if the format has one.
package writecheck

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"fletch/format/internal/jsontext"
	"fletch/format/sink"
)

// Rule is a requirement on the columns of one kind.
type Rule struct {
	option  string // that waives the rule for a column; empty if there is none
	refuses bool   // a record that breaks the rule fails; otherwise there is a warning
	kind    string // of the columns
	broken  string // what a column has that breaks the rule
	applies func(arrow.DataType) bool
	holds   func(arrow.Array) bool
	waived  func(arrow.Field) arrow.Field // how the column is written then
}

// Waive returns the option that waives the rule for a column. op names the sinks of a format, as in "parquetio.Write".
func (r *Rule) Waive(op, column string) sink.Option { return sink.Own(op, r.call(op, column)) }

// call returns the option as a job has it.
func (r *Rule) call(op, column string) string { return fmt.Sprintf("%s%q)", r.prefix(op), column) }

func (r *Rule) prefix(op string) string {
	format, _, _ := strings.Cut(op, ".")
	return format + "." + r.option + "("
}

// Output has the columns of an output, and the rules that they have to follow. All its writers share it.
type Output struct {
	// Schema has the columns of the records, changed by the options.
	Schema *arrow.Schema

	op, dir string
	rules   []*Rule
	given   []string // options
	known   []string // the options that would fit a column
	checks  []check
}

// check is a rule for one column.
type check struct {
	rule   *Rule
	column string
	route  []int // the index of the column at each level of nesting
}

// NewOutput applies the options of the rules to the columns of the records that are written to dir. A column is named by the path of its
// fields, with dots. The elements of a list have its name.
func NewOutput(op, dir string, records *arrow.Schema, options []sink.Option, rules ...*Rule) (*Output, error) {
	o := &Output{op: op, dir: dir, rules: rules, given: sink.Given(op, options...)}
	o.Schema = arrow.NewSchema(o.fields(sink.Columns(records, options...).Fields(), "", nil), nil)
	for _, r := range rules {
		others := func(call string) bool { return !strings.HasPrefix(call, r.prefix(op)) }
		for _, call := range o.given {
			if others(call) || slices.Contains(o.known, call) {
				continue
			}
			advice := "leave it out"
			if known := slices.DeleteFunc(o.known, others); len(known) > 0 {
				advice = fmt.Sprintf("use one of %.500s", strings.Join(known, ", "))
			}
			return nil, fmt.Errorf("%s: the files have no such column of %s: %s", call, r.kind, advice)
		}
	}
	return o, nil
}

func (o *Output) fields(fields []arrow.Field, prefix string, route []int) []arrow.Field {
	out := make([]arrow.Field, len(fields))
	for i, f := range fields {
		out[i] = o.field(f, prefix+f.Name, append(slices.Clip(route), i))
	}
	return out
}

func (o *Output) field(f arrow.Field, column string, route []int) arrow.Field {
	only := append(slices.Clip(route), 0)
	switch t := f.Type.(type) {
	case *arrow.ListType:
		f.Type = arrow.ListOfField(o.field(t.ElemField(), column, only))
	case *arrow.FixedSizeListType:
		f.Type = arrow.FixedSizeListOfField(t.Len(), o.field(t.ElemField(), column, only))
	case *arrow.StructType:
		if _, ok := jsontext.Boxed(f); ok {
			f.Type = arrow.StructOf(o.field(t.Field(0), column, only))
		} else {
			f.Type = arrow.StructOf(o.fields(t.Fields(), column+".", route)...)
		}
	}
	for _, r := range o.rules {
		if !r.applies(f.Type) {
			continue
		}
		call := r.call(o.op, column)
		if o.known = append(o.known, call); slices.Contains(o.given, call) {
			return r.waived(f)
		}
		o.checks = append(o.checks, check{r, column, route})
	}
	return f
}

// Check warns of the columns of a batch that break a rule.
func (o *Output) Check(rec arrow.Record, warn func(text string)) {
	for _, c := range o.checks {
		if !c.rule.refuses && c.rule.isBroken(rec.Column(c.route[0]), c.route[1:]) {
			warn(fmt.Sprintf("%s to %s: %s", o.op, o.dir, o.describe(c)))
		}
	}
}

// Refuse is the Check of an engine.Sink, whose batches still have the columns of directories.
func (o *Output) Refuse(rec arrow.Record) error {
	for _, c := range o.checks {
		column := rec.Schema().FieldIndices(o.Schema.Field(c.route[0]).Name)[0]
		if c.rule.refuses && c.rule.isBroken(rec.Column(column), c.route[1:]) {
			return errors.New(o.describe(c))
		}
	}
	return nil
}

func (o *Output) describe(c check) string {
	if c.rule.option == "" {
		return fmt.Sprintf("column %q: %s", c.column, c.rule.broken)
	}
	option := c.rule.call(o.op, c.column)
	return fmt.Sprintf("column %q has %s: give WriteWith the option %s", c.column, c.rule.broken, option)
}

// isBroken reports whether a value at the end of a route breaks the rule.
func (r *Rule) isBroken(a arrow.Array, route []int) (broken bool) {
	switch s, isStruct := a.(*array.Struct); {
	case a.Len() == a.NullN():
	case len(route) == 0:
		broken = !r.holds(a)
	case isStruct:
		broken = r.isBroken(s.Field(route[0]), route[1:])
	default:
		elements := elementsOf(a.(array.ListLike))
		defer elements.Release()
		broken = r.isBroken(elements, route[1:])
	}
	if !broken || a.NullN() == 0 {
		return broken
	}
	// An Optional that is not valid may still hold a value, which is not written. Halving separates it from the others.
	left, right := array.NewSlice(a, 0, int64(a.Len()/2)), array.NewSlice(a, int64(a.Len()/2), int64(a.Len()))
	defer left.Release()
	defer right.Release()
	return r.isBroken(left, route) || r.isBroken(right, route)
}

// elementsOf returns the elements of all lists. The caller releases them.
func elementsOf(lists array.ListLike) arrow.Array {
	var first, last int64
	if lists.Len() > 0 {
		first, _ = lists.ValueOffsets(0)
		_, last = lists.ValueOffsets(lists.Len() - 1)
	}
	return array.NewSlice(lists.ListValues(), first, last)
}
