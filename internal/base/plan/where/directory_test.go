package where

import (
	"math"
	"testing"
	"time"
)

func TestDirectory(t *testing.T) {
	for name, want := range map[string][2]string{
		"country=DE": {"country", "DE"}, "a%3Db=c%2Fd%zz%4": {"a=b", "c/d%zz%4"}, "x=": {"x", ""}, "path=a=b": {"path", "a=b"}, "%C3%A9=%C3%89": {"é", "É"},
	} {
		if column, value, ok := Directory(name); !ok || column != want[0] || value != want[1] {
			t.Errorf("%s: %q, %q, %v", name, column, value, ok)
		}
	}
	for _, name := range []string{"country", "=DE", ""} {
		if column, value, ok := Directory(name); ok {
			t.Errorf("%q is the column %q with %q", name, column, value)
		}
	}
}

func TestExcludes(t *testing.T) {
	for _, test := range []struct {
		column, is string
		values     []any
		name       string
		excludes   bool
	}{
		{"year", "=", []any{2026}, "year=2026", false},
		{"year", "=", []any{2026}, "year=02026", false},
		{"year", "=", []any{2025, 2026}, "year=2024", true},
		{"year", "=", []any{nil, 2026}, "year=2026", false},
		{"year", "=", []any{nil, 2026}, "year=" + NullDirectory, false},
		{"year", "=", []any{nil}, "year=NULL", false},
		{"year", "=", []any{nil, 2026}, "year=null", false},
		{"year", "=", []any{nil}, "year=", false},
		{"year", "=", []any{2026}, "year=NULL", true},
		{"word", "=", []any{"NULL"}, "word=NULL", false},
		{"word", "!=", []any{nil}, "word=NULL", false},
		{"year", ">=", []any{2025.5}, "year=2025", true},
		{"year", ">", []any{2025}, "year=none", true},
		{"year", "!=", []any{2025}, "year=none", false},
		{"year", ">", []any{2025}, "month=1", false},
		{"year", "=", []any{"02"}, "year=2", true},
		{"day", "<", []any{time.Date(2026, 1, 5, 0, 0, 0, 0, time.UTC)}, "day=2026-01-04", false},
		{"day", "<", []any{time.Date(2026, 1, 5, 0, 0, 0, 0, time.UTC)}, "day=2026-01-05", true},
		{"open", "=", []any{true}, "open=false", true},
	} {
		c, err := New(test.column, test.is, test.values)
		if err != nil {
			t.Fatal(err)
		}
		if got := Excludes([]Condition{c}, test.name); got != test.excludes {
			t.Errorf("%s: %s is excluded: %v", c.String(), test.name, got)
		}
		path := "data/" + test.name + "/part-0.parquet"
		if rest, ok := Below([]Condition{c}, path); ok == test.excludes || ok && (len(rest) == 0) == (test.name == "month=1") {
			t.Errorf("%s: below %s, %d conditions are left, %v", c.String(), test.name, len(rest), ok)
		}
	}
}

// TestLargeNumbers compares numbers of directories that have no float64 of their own.
func TestLargeNumbers(t *testing.T) {
	c, err := New("id", "=", []any{uint64(math.MaxUint64)})
	if err != nil {
		t.Fatal(err)
	}
	for name, excluded := range map[string]bool{"id=18446744073709551615": false, "id=18446744073709551614": true, "id=5": true, "other=5": false} {
		if got := Excludes([]Condition{c}, name); got != excluded {
			t.Errorf("%s: excluded %v, want %v", name, got, excluded)
		}
	}
}
