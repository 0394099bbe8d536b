package inspect

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/apache/arrow/go/v15/arrow/array"
)

// table is a sample of CSV files as text.
type table struct {
	names  []string
	values [][]string // by column, without the spaces around them; a file that lacks the column adds none
	rows   int
	// Readers skip such rows unless they fit the types.
	emptyRows int
	headers   [][]string // the rows that repeat the header
	// continued says that a row ends in a backslash and may go on in the next one, because one of the two lacks its last field.
	continued      bool
	escaped, short bool // the latest row ends in a backslash; it lacks its last field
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
		t.headers = append(t.headers, names)
	default:
		t.rows++
		t.checkContinued(row)
		for i, at := range columns {
			t.values[at] = append(t.values[at], row[i])
		}
	}
}

func (t *table) checkContinued(row []string) {
	last := max(filled(row)-1, 0)
	short := last < len(row)-1
	t.continued = t.continued || t.escaped && (t.short || short)
	t.escaped, t.short = strings.HasSuffix(row[last], `\`), short
}

// nameColumns drops the columns that are only a delimiter at the end of each line, unless keepAll is set. It reports whether the others can
// be told apart by their names, and otherwise renames them.
func (t *table) nameColumns(keepAll bool) (unique bool) {
	all, n := t.names, len(t.names)
	for !keepAll && n > 1 && all[n-1] == "" && filled(t.values[n-1]) == 0 {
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

// addRepeatedHeaders makes records of the rows that repeat the header, as they are for a reader that skips the header as a title.
func (t *table) addRepeatedHeaders() {
	for _, row := range t.headers {
		t.rows++
		for i := range min(len(row), len(t.values)) {
			t.values[i] = append(t.values[i], row[i])
		}
	}
	t.headers = nil
}

// numberColumns names the columns that have no name by their position. It drops those that some files lack, and returns their names.
func (t *table) numberColumns() (dropped []string) {
	for i, name := range t.names {
		t.names[i] = cmp.Or(name, "column"+strconv.Itoa(i+1))
	}
	if n := slices.IndexFunc(t.values, func(values []string) bool { return len(values) < t.rows }); n > 0 {
		t.names, t.values, dropped = t.names[:n], t.values[:n], t.names[n:]
	}
	return dropped
}
