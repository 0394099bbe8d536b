package look

import (
	"context"
	"fmt"
	"slices"
	"strconv"

	"github.com/apache/arrow/go/v15/arrow/array"

	"fletch/format/csvio"
	"fletch/internal/probe"
	"fletch/internal/units"
)

// table is a sample of CSV files as text.
type table struct {
	names  []string
	values [][]string // by column, without the spaces around them; a file that lacks the column adds none
	rows   int
	// Readers skip such rows unless they fit the types.
	emptyRows, headerRows int
}

// inferCSV finds the options and the columns of CSV files.
func (in *Input) inferCSV(ctx context.Context, first head) error {
	d := detectDialect(first, in.config)
	rows := d.rows(first, dialectRows)
	switch {
	case len(rows) == 0 && first.eof:
		return fmt.Errorf("input %s has no rows, so it has no columns", in.Pattern)
	case len(rows) == 0:
		return fmt.Errorf("input %s has no complete row in its first %s: if it is not CSV, give --format", in.Pattern, units.Memory(headBytes))
	}
	if d.skipLines > 0 && in.config.SkipLines == nil {
		in.note("The lines above line %d were taken for a title. If they are not, give --skip-lines.", d.skipLines+1)
	}
	if !d.header && in.config.Header == "" {
		in.note("The first row was taken for a record. If it has the names of the columns, give --header yes.")
	}
	if d.windows {
		in.note("The text is not UTF-8. Windows-1252 is a guess: check the letters with accents.")
	}
	parts, err := in.sample(ctx, d.asText)
	if err != nil {
		return err
	}
	t := newTable(parts, d.header)
	if len(t.names) == 0 {
		return fmt.Errorf("input %s has no row that can be read as CSV", in.Pattern)
	}
	if d.header && !t.nameColumns() {
		in.note("Some columns have the same name, so all are read by their position.")
		d.header, d.skipLines = false, rows[0].End
	}
	options := d.options()
	if !d.header {
		options.add(csvio.NoHeader(), "NoHeader()")
		if n := slices.IndexFunc(t.values, func(values []string) bool { return len(values) < t.rows }); n > 0 {
			in.note("Some files have more than %s. Those are left out.", units.Plural(n, "column"))
			t.names, t.values = t.names[:n], t.values[:n]
		}
	}
	in.Record = &probe.Column{Type: probe.Struct, Inner: in.typeColumns(t, d, &options)}
	in.Sampled = t.records(in.Record.Inner)
	in.count(parts)
	if d.header {
		if in.addDirectories(); in.partial {
			options.add(csvio.Partial(), "Partial()")
		}
	}
	in.reader, in.Options = probe.With(options.values...), options.code
	if !d.header { // the first record then sets the number of fields, and it may have fewer than a header that is skipped
		if _, _, err := in.Head(ctx, 1); err != nil {
			in.Failure = fmt.Sprintf("A job fails at %v", err)
		}
	}
	return nil
}

// asText returns what reads all rows of a file as strings. By their position, columns are read whatever their names are, and much faster
// if there are thousands.
func (d dialect) asText(h head) (probe.Format, *probe.Column) {
	rows, width := d.rows(h, 20), 1
	if len(rows) > 0 {
		d.skipLines, width = rows[0].Line, max(len(rows[0].Fields), 1)
	} else if h.eof {
		return nil, nil
	}
	record := &probe.Column{Type: probe.Struct}
	for i := range width {
		record.Inner = append(record.Inner, &probe.Column{Name: strconv.Itoa(i), Type: probe.String})
	}
	return probe.With(append(d.options().values, csvio.NoHeader())...), record
}

func newTable(parts []part, header bool) *table {
	t := &table{}
	for _, p := range parts {
		var names []string // of the file's columns
		var columns []int  // where they are in the table
		for _, rec := range p.batches {
			row := make([]string, rec.NumCols())
			for i := range int(rec.NumRows()) {
				for k, c := range rec.Columns() {
					row[k] = trim(c.(*array.String).Value(i))
				}
				switch {
				case columns != nil:
					t.add(row, names, columns)
				case header:
					names, columns = slices.Clone(row), t.addColumns(row)
				default:
					columns = t.addColumns(make([]string, len(row)))
					t.add(row, names, columns)
				}
			}
		}
	}
	return t
}

// addColumns returns where the columns of a file are in the table.
func (t *table) addColumns(names []string) []int {
	columns := align(t.names, names)
	for i, at := range columns {
		if at < 0 {
			columns[i] = len(t.names)
			t.names, t.values = append(t.names, names[i]), append(t.values, nil)
		}
	}
	return columns
}

func (t *table) add(row, names []string, columns []int) {
	switch {
	case len(row) > 1 && filled(row) == 0:
		t.emptyRows++
	case len(row) > 1 && slices.Equal(row, names):
		t.headerRows++
	default:
		t.rows++
		for i, at := range columns {
			t.values[at] = append(t.values[at], row[i])
		}
	}
}

// nameColumns drops the columns that are only a delimiter at the end of each line. It reports whether the others can be told apart by their
// names, and otherwise renames them.
func (t *table) nameColumns() (unique bool) {
	all, n := t.names, len(t.names)
	for n > 1 && all[n-1] == "" && filled(t.values[n-1]) == 0 {
		n--
	}
	t.names, t.values = all[:n], t.values[:n]
	unique = n == len(all) || !slices.Contains(t.names, "")
	taken := uniqueNames{}
	for i, name := range t.names {
		renamed := taken.add(name)
		if unique = unique && renamed == name; name != "" {
			t.names[i] = renamed
		}
	}
	return unique
}

// records returns how many records a job with these columns gets of the table.
func (t *table) records(columns []*probe.Column) int64 {
	n := t.rows
	if every(columns, func(c *probe.Column) bool { return c.Type == probe.String || c.Optional }) {
		n += t.emptyRows
	}
	if every(columns, func(c *probe.Column) bool { return c.Type == probe.String }) {
		n += t.headerRows
	}
	return int64(n)
}
