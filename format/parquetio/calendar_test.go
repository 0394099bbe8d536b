package parquetio_test

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"fletch/engine"
	"fletch/format/parquetio"
)

type dated struct {
	Text      string
	Day       engine.Date
	At, Local time.Time
	List      []struct{ Day, At time.Time }
	Inner     struct{ At time.Time }
}

// TestLegacyCalendar reads the times that Spark has made of some texts, in several zones.
func TestLegacyCalendar(t *testing.T) {
	files, err := filepath.Glob("testdata/spark/calendar-*.parquet")
	if err != nil || len(files) == 0 {
		t.Fatal(files, err)
	}
	for _, file := range files {
		all, err := collect[dated](t, file)
		if err != nil || len(all) == 0 {
			t.Fatal(file, err)
		}
		for _, r := range all[:len(all)/4] { // the rest repeats them, so that dictionaries pay
			want, err := time.Parse(time.DateTime, r.Text)
			if strings.Contains(file, "millis") {
				want = want.Truncate(time.Millisecond)
			}
			day := want.Truncate(24 * time.Hour)
			if err != nil || r.Day != engine.DateOf(want) || !r.At.Equal(want) || r.Local.Sub(want).Abs() >= time.Millisecond ||
				!r.List[0].Day.Equal(day) || !r.List[0].At.Equal(want) || !r.Inner.At.Equal(want) {
				t.Errorf("%s: %v, %v", file, r, err)
			}
		}
		first := all[0].At
		for _, condition := range []parquetio.Option{
			parquetio.Where("day", "=", first), parquetio.Where("at", "<=", first), parquetio.Where("inner.at", "between", first, first),
			parquetio.AllOf(parquetio.Where("at", "=", parquetio.Column("day")), parquetio.Where("at", "<", first.AddDate(1, 0, 0))),
		} {
			got, err := collect[dated](t, file, condition)
			if err != nil || len(got) != 4 || slices.ContainsFunc(got, func(r dated) bool { return r.Text != all[0].Text }) {
				t.Errorf("%s: %v, %v", file, got, err)
			}
		}
	}
}
