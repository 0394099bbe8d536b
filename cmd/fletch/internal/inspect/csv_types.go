package inspect

import (
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/format/csvio"
	"fletch/internal/driver/probe"
)

// textColumn is a column of CSV with its values in the sample.
type textColumn struct {
	*probe.Column
	known     []string // the values from which the type is inferred; without any, it is string
	nulls     []string // the different fields that may mean no value
	keepsText bool     // no word in it is guessed to mean no value
}

func textNames(columns []*textColumn) (names []string) {
	for _, c := range columns {
		names = append(names, c.Name)
	}
	return names
}

// typeColumns returns the columns of a table, and adds the options that their values need.
func (in *Input) typeColumns(t *table, d dialect, options *csvOptions) []*probe.Column {
	columns, typed := make([]*textColumn, len(t.names)), make([]*probe.Column, len(t.names))
	for i, name := range t.names {
		typed[i] = &probe.Column{Name: name, Type: probe.String, Optional: len(t.values[i]) < t.rows}
		columns[i], in.partial = in.newTextColumn(typed[i], t.values[i]), in.partial || typed[i].Optional
	}
	mark := in.chooseMark(columns, d.delimiter, options)
	in.chooseLayout(columns, options)
	var rounded, codes, mixed, zoned, versions []string
	for _, c := range columns {
		if len(c.known) == 0 {
			continue
		}
		switch c.Type = typeOfTexts(c.known, mark, options.values); {
		case c.Type == probe.Float && !areExact(probe.Float, c.known, options.values...):
			c.Type, rounded = probe.String, append(rounded, c.Name)
		case c.Type == probe.Float && mayBeCodes(c.known, mark):
			codes = append(codes, c.Name)
		case c.Type == probe.String && areMostlyNumbers(c.known, options.values...):
			mixed = append(mixed, c.Name)
		case c.Type == probe.Time && slices.ContainsFunc(c.known, offsetPattern.MatchString):
			zoned = append(zoned, c.Name)
		case c.Type == probe.Date && versionPattern.MatchString(c.known[0]):
			versions = append(versions, c.Name)
		}
	}
	in.noteColumns(rounded, roundedNote)
	in.noteColumns(codes, "The values of %s are taken for numbers. If they are codes such as 12E3 or versions such as 1.10, keep the text with --strings.")
	in.noteColumns(mixed, "The type of %s is string because of a few words among the numbers, as in a row of totals or units. If the words mean "+
		"no value, name them with --null.")
	in.noteColumns(zoned, zonedNote)
	in.noteColumns(versions, "The values of %s are taken for dates. If they are versions, keep the text with --strings.")
	in.chooseNulls(columns, options)
	return typed
}

func (in *Input) newTextColumn(column *probe.Column, values []string) *textColumn {
	c := &textColumn{Column: column, keepsText: in.isString(column.Name)}
	for _, v := range values {
		switch isNull := in.config.isNull(v); {
		case isNull && !slices.Contains(c.nulls, v):
			c.nulls = append(c.nulls, v)
		case !isNull && !c.keepsText:
			c.known = append(c.known, v)
		}
	}
	return c
}

// typeOfTexts returns the narrowest type that reads all values. Numbers that have the decimal mark are floats.
func typeOfTexts(values []string, mark byte, options []csvio.Option) probe.Type {
	switch {
	case every(values, func(v string) bool { return strings.EqualFold(v, "true") || strings.EqualFold(v, "false") }):
		return probe.Bool
	case !areNumbers(values, options...):
		return timeTypeOf(values, options...)
	case !contains(values, string(mark)+"eE") && areExact(probe.Int, values, options...):
		return probe.Int
	}
	return probe.Float
}

// parses reports whether the reader takes all values for a type.
func parses(t probe.Type, values []string, options ...csvio.Option) bool {
	return probe.With(options...).Parses(arrow.Field{Type: leaves[t]}, values)
}

func contains(values []string, characters string) bool {
	return slices.ContainsFunc(values, func(v string) bool { return strings.ContainsAny(v, characters) })
}

// trim removes what csvio takes for spaces.
func trim(field string) string {
	return strings.TrimFunc(field, func(r rune) bool { return unicode.IsSpace(r) || r == '\u200b' || r == '\ufeff' })
}

func quoteAll(texts []string) string {
	quoted := make([]string, len(texts))
	for i, text := range texts {
		quoted[i] = strconv.Quote(text)
	}
	return strings.Join(quoted, ", ")
}
