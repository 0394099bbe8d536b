package contest

import (
	"encoding/csv"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Answer is a Judge for small tables that must have the rows of a given one, in the same order. Columns may have other names. A table is a CSV file, or
// the .csv files of a directory, each with a header. A directory without such files has no rows.
type Answer struct {
	Want string // path of the correct table
	// Floats are the columns whose values may differ in their last digits. All others must have the same text, or be the same time.
	Floats []string
}

// Check compares a result with the correct table.
func (a Answer) Check(result string) error {
	header, want, err := readTable(a.Want, nil)
	if err != nil {
		return err
	}
	_, got, err := readTable(result, header)
	if err != nil {
		return err
	}
	if len(got) != len(want) {
		return fmt.Errorf("%s has %d rows, not %d", result, len(got), len(want))
	}
	for i, row := range got {
		for j, field := range row {
			if field != want[i][j] && !isSameTime(field, want[i][j]) && (!slices.Contains(a.Floats, header[j]) || !isNear(field, want[i][j])) {
				return fmt.Errorf("row %d of %s has the %s %q, not %q", i+1, result, header[j], field, want[i][j])
			}
		}
	}
	return nil
}

// readTable returns the header and the rows of a table. If header is not nil, the table must have as many columns.
func readTable(path string, header []string) (_ []string, rows [][]string, err error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, nil, err
	}
	parts := []string{path}
	if info.IsDir() {
		if parts, err = filepath.Glob(filepath.Join(path, "*.csv")); err != nil {
			return nil, nil, err
		}
	}
	for _, part := range parts {
		text, err := os.ReadFile(part)
		if err != nil {
			return nil, nil, err
		}
		// The sum of no rows is a null in SQL, and no record in Fletch. Both become no row here.
		lines, err := csv.NewReader(strings.NewReader(strings.Replace(string(text), "\n\"\"\n", "\n", 1))).ReadAll()
		if err != nil {
			return nil, nil, fmt.Errorf("%s: %w", part, err)
		}
		if len(lines) == 0 {
			continue
		}
		if header != nil && len(lines[0]) != len(header) {
			return nil, nil, fmt.Errorf("%s: header is %q, not %q", part, strings.Join(lines[0], ","), strings.Join(header, ","))
		}
		header, rows = lines[0], append(rows, lines[1:]...)
	}
	return header, rows, nil
}

// isSameTime reports whether got is RFC 3339, with or without the Z, for a time that want has in SQL's form.
func isSameTime(got, want string) bool {
	g, gotErr := time.Parse(time.RFC3339, strings.TrimSuffix(got, "Z")+"Z")
	w, wantErr := time.Parse(time.DateTime, want)
	return gotErr == nil && wantErr == nil && g.Equal(w)
}

// leastPlaces is the number of places at which DataFusion cuts off a quotient of decimals.
const leastPlaces = 6

// isNear reports whether two floats are equal except for rounding, or for the places that got lacks after leastPlaces.
func isNear(got, want string) bool {
	g, gotErr := strconv.ParseFloat(got, 64)
	w, wantErr := strconv.ParseFloat(want, 64)
	allowed := tolerance * math.Abs(w)
	if _, places, _ := strings.Cut(got, "."); len(places) >= leastPlaces {
		allowed = max(allowed, math.Pow10(-len(places)))
	}
	return gotErr == nil && wantErr == nil && math.Abs(g-w) <= allowed
}
