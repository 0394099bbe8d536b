package look

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"unicode/utf8"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"golang.org/x/text/encoding/charmap"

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
	emptyRows, headerRows int64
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
	// By their position, columns are read whatever their names are, and much faster if there are thousands.
	places, err := in.sample(ctx, func(h head) (probe.Format, *probe.Request) {
		rows, own := d.rows(h, 20), d
		if len(rows) == 0 && h.eof {
			return nil, nil
		}
		fields := []arrow.Field{{Name: "0", Type: arrow.BinaryTypes.String}}
		if len(rows) > 0 {
			own.skipLines = rows[0].Line
			for i := 1; i < len(rows[0].Fields); i++ {
				fields = append(fields, arrow.Field{Name: strconv.Itoa(i), Type: arrow.BinaryTypes.String})
			}
		}
		return probe.With(append(own.options().values, csvio.NoHeader())...), &probe.Request{Schema: arrow.NewSchema(fields, nil)}
	}, func(head) bool { return true })
	if err != nil {
		return err
	}
	t := newTable(places, d.header)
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
	if t.decodeWindows() {
		in.note("The text is not UTF-8. Windows-1252 is a guess: check the letters with accents.")
		options.add(csvio.Encoding(charmap.Windows1252), "Encoding(charmap.Windows1252)")
	}
	in.Record = &Column{Type: structType, Inner: in.typeColumns(t, d, &options)}
	in.recount(t)
	if d.header {
		if in.addDirectories(); in.partial {
			options.add(csvio.Partial(), "Partial()")
		}
	}
	in.reader, in.Options = probe.With(options.values...), options.code
	return nil
}

func newTable(places []*place, header bool) *table {
	t := &table{}
	var names []string // of the current file
	var columns []int  // where its columns are in the table
	for _, p := range places {
		for b, rec := range p.batches {
			row := make([]string, rec.NumCols())
			for i := range int(rec.NumRows()) {
				for k, c := range rec.Columns() {
					row[k] = trim(c.(*array.String).Value(i))
				}
				if begins := b == 0 && i == 0 && p.file.Offset == 0; begins || len(columns) != len(row) {
					if names = make([]string, len(row)); header {
						copy(names, row)
					}
					if columns = t.addColumns(names); header {
						continue
					}
				}
				t.add(row, names, columns)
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

// decodeWindows converts the names if most of the text that is not ASCII is not UTF-8 either, and reports whether that is so.
func (t *table) decodeWindows() bool {
	balance := 0
	for _, texts := range append(slices.Clip(t.values), t.names) {
		for _, text := range texts {
			if !utf8.ValidString(text) {
				balance++
			} else if utf8.RuneCountInString(text) < len(text) {
				balance--
			}
		}
	}
	if balance <= 0 {
		return false
	}
	for i, name := range t.names {
		decoded, _ := charmap.Windows1252.NewDecoder().String(name) //nolint:errcheck // this decoder returns none
		t.names[i] = trim(decoded)
	}
	return true
}

// recount removes from the numbers of rows those that are no records.
func (in *Input) recount(t *table) {
	records := int64(t.rows)
	typed := func(c *Column) bool { return c.Type != stringType }
	if !slices.ContainsFunc(in.Record.Inner, func(c *Column) bool { return typed(c) && !c.Optional }) {
		records += t.emptyRows
	}
	if !slices.ContainsFunc(in.Record.Inner, typed) {
		records += t.headerRows
	}
	in.Rows = int64(float64(in.Rows) / float64(cmp.Or(in.Sampled, 1)) * float64(records))
	in.Sampled = records
}
