package inspect

import (
	"context"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"

	"fletch/format/csvio"
	"fletch/internal/base/text/units"
	"fletch/internal/driver/probe"
)

// inferCSV finds the options and the columns of CSV files.
func (in *Input) inferCSV(ctx context.Context, first head) error {
	d, parts, err := in.sampleCSV(ctx, first)
	if err != nil {
		return err
	}
	t := newTable(parts, d.header)
	if len(t.names) == 0 {
		return fmt.Errorf("input %s has no row that can be read as CSV", in.Pattern)
	}
	width := len(t.names)
	hasRecordedNames := !d.header && len(in.recorded.columns) == width
	if hasRecordedNames {
		copy(t.names, in.recorded.columns)
	}
	if d.header && !t.nameColumns(in.config.Strings == "*") {
		in.note("Some columns have the same name, so all are read by their position.")
		d.header, d.skipLines = false, d.rows(first, dialectRows)[0].End
		t.addRepeatedHeaders()
	}
	named, options := len(t.names), d.options()
	if !d.header {
		options.add(csvio.NoHeader(), "NoHeader()")
		in.noteColumns(t.numberColumns(), "Only some files have %s, which can't be read without a header. To see all, name those files alone.")
	}
	in.Record = &probe.Column{Type: probe.Struct, Inner: in.typeColumns(t, d, &options)}
	in.Sampled = in.countRecords(t)
	in.count(parts)
	if named < width && in.Estimated {
		in.note("The columns after column %d have no name and, in the sample, no value. They are left out: to keep them, give --strings '*'.", named)
	}
	if t.continued && escapedBreak.Match(first.text) {
		in.note("A line that ends in a backslash was taken for a whole row. If the backslash escapes the line break, as in MySQL's exports, " +
			"the record is split: export the data with quoted fields.")
	}
	if width == 1 && !d.emptyLines && d.hasEmptyLines(first) {
		in.note("Empty lines are skipped. If they are records, give --empty-lines.")
	}
	if (in.Estimated || in.config.OtherFiles) && slices.ContainsFunc(in.Record.Inner, func(c *probe.Column) bool { return isNumber(c.Type) }) {
		options.add(csvio.ExactNumbers(), "ExactNumbers()")
	}
	if in.recorded.null != "" && slices.Contains(in.config.Null, in.recorded.null) {
		options.add(csvio.EmptyStrings(), "EmptyStrings()")
	}
	if d.header || hasRecordedNames {
		if in.addDirectories(); in.partial && !d.shortRows {
			options.add(csvio.Partial(), "Partial()")
		}
	}
	in.reader, in.Options = probe.With(options.values...), options.code
	if !d.header { // the first record then sets the number of fields, and it may have fewer than a header that is skipped
		if _, _, err := in.Head(ctx, 1); err != nil {
			in.Failure = failureNote(err)
		}
	}
	return nil
}

// sampleCSV detects the dialect, and reads a sample with it. The reader tells whether the sample has escapes, which may stop a job.
func (in *Input) sampleCSV(ctx context.Context, first head) (dialect, []part, error) {
	config := in.config
	d, parts, err := in.sampleWith(ctx, first, config)
	if err == nil && failures(parts) > 0 {
		padding := config
		padding.shortRows = true
		if padded, again, err := in.sampleWith(ctx, first, padding); err == nil && failures(again) < failures(parts) {
			config, d, parts = padding, padded, again
			in.note("Some rows lack their last fields, which are read as empty. Check that these rows are not cut off.")
		}
	}
	if err == nil && slices.ContainsFunc(parts, func(p part) bool { return p.escapes }) {
		config.Escape = new(byte('\\'))
		if escaped, again, err := in.sampleWith(ctx, first, config); err == nil && failures(again) <= failures(parts) {
			d, parts = escaped, again
			d.guess(`In quoted fields, a backslash was taken to escape a quote or a backslash. If it is a plain character, give --escape ''.`)
		} else {
			d.guess(escapesNote)
		}
	}
	if err != nil {
		return d, nil, err
	}
	in.Guesses = append(in.Guesses, d.guesses...)
	return d, parts, in.accept(parts)
}

const escapesNote = `Some quoted fields seem to have backslash escapes, which are not all undone. If all fields have them, give --escape '\'.`

func (in *Input) sampleWith(ctx context.Context, first head, config Config) (dialect, []part, error) {
	d := detectDialect(first, config, in.Files == 1)
	switch rows := d.rows(first, dialectRows); {
	case d.delimiter == d.comment || d.delimiter == d.escape:
		return d, nil, fmt.Errorf("the delimiter is %q, so --comment and --escape must be other characters: change them, or give --delimiter", d.delimiter)
	case len(rows) == 0 && first.eof:
		return d, nil, fmt.Errorf("input %s has no rows, so it has no columns", in.Pattern)
	case len(rows) == 0:
		return d, nil, fmt.Errorf("input %s has no complete row in its first %s: if it is not CSV, give --format", in.Pattern, units.Memory(headBytes))
	}
	headers := 0
	if d.header {
		headers = 1
	}
	parts, err := in.readSample(ctx, headers, d.asText)
	return d, parts, err
}

// hasEmptyLines reports whether there are empty lines between the rows.
func (d dialect) hasEmptyLines(h head) bool {
	d.comment = 0
	rows := probe.With(d.options().values...).Rows(h.text, h.eof, math.MaxInt)
	for i := 1; i < len(rows); i++ {
		if rows[i].Line > rows[i-1].End {
			return true
		}
	}
	return false
}

// asText returns what reads all rows of a file as strings. By their position, columns are read whatever their names are, and much faster
// if there are thousands.
func (d dialect) asText(h head) (probe.Format, *probe.Column) {
	rows, width := d.rows(h, 20), 1
	if len(rows) > 0 {
		if width = max(len(rows[0].Fields), 1); d.header || width > 1 { // else blank lines above the first row may be records
			d.skipLines = rows[0].Line
		}
	} else if h.eof {
		return nil, nil
	}
	record := &probe.Column{Type: probe.Struct}
	for i := range width {
		record.Inner = append(record.Inner, &probe.Column{Name: strconv.Itoa(i), Type: probe.String})
	}
	return probe.With(append(d.options().values, csvio.NoHeader())...), record
}

// countRecords returns how many records a job gets of a table, and notes the rows that it skips.
func (in *Input) countRecords(t *table) int64 {
	n := t.rows
	if every(in.Record.Inner, func(c *probe.Column) bool { return c.Type == probe.String || c.Optional }) {
		n += t.emptyRows
	} else if t.emptyRows > 0 {
		in.note("Rows without any value are skipped; the sample has %d. To keep them, give --strings '*'.", t.emptyRows)
	}
	if len(t.headers) > 0 {
		in.note("Rows that repeat the header are skipped; the sample has %d. To keep them, give --header no.", len(t.headers))
	}
	return int64(n)
}

// escapedBreak matches a backslash at the end of a line.
var escapedBreak = regexp.MustCompile(`\\\r?\n`)
