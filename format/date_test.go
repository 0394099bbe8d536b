package format_test

import (
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"fletch/engine"
	"fletch/engine/agg"
	"fletch/format/csvio"
	"fletch/format/jsonio"
	"fletch/format/parquetio"
	"fletch/format/sink"
	"fletch/format/source"
	"fletch/local"
)

var mayDay = engine.NewDate(2026, time.May, 1)

type dated struct {
	Day   engine.Date
	Maybe engine.Optional[engine.Date]
	List  []engine.Date
}

func TestDates(t *testing.T) {
	records := []dated{
		{mayDay, engine.Some(engine.Date(-1)), []engine.Date{0}},
		{Day: engine.NewDate(0, time.January, 1)},
		{Day: engine.NewDate(9999, time.December, 31)},
	}
	texts := map[string]string{
		"csv":  "Day,Maybe,List\n" + `2026-05-01,1969-12-31,"[""1970-01-01""]"`,
		"json": `{"Day":"2026-05-01","Maybe":"1969-12-31","List":["1970-01-01"]}`,
	}
	for _, format := range formats {
		t.Run(format, func(t *testing.T) {
			dir := write(t, format, records)
			expect(t, read[dated](dir), records...)
			expect(t, read[struct{ Day time.Time }](write(t, format, records[:1])), struct{ Day time.Time }{time.Date(2026, 5, 1, 0, 0, 0, 0, time.UTC)})
			if text := string(firstPart(t, dir)); !strings.HasPrefix(text, texts[format]) {
				t.Errorf("the file has %s", text)
			}
			far := []engine.Date{math.MinInt32, math.MaxInt32}
			if dir, err := tryWrite(t, format, far); texts[format] == "" {
				expect(t, read[engine.Date](dir), far...)
			} else if err == nil || !strings.Contains(err.Error(), "the years 0 to 9999") {
				t.Errorf("far dates: %v", err)
			}
		})
	}
}

// Times at midnight and strings are dates too. A record with another value fails, and the others stay.
func TestDatesOfOtherTypes(t *testing.T) {
	for _, format := range formats {
		t.Run(format, func(t *testing.T) {
			times := write(t, format, []time.Time{mayDay.Time(), mayDay.Time().Add(time.Microsecond), time.Unix(-86400, 0)})
			expectError(t, read[engine.Date](times), "it has a time of day")
			texts := write(t, format, []string{"2026-05-01", "2026-02-30", "1969-12-31T00:00:00+02:00"})
			expectError(t, read[engine.Date](texts), "not a valid date")
			for _, dir := range []string{times, texts} {
				got, err := local.CollectWith(t.Context(), read[engine.Date](dir), local.Config{MaxFailedRecords: 1})
				if err != nil || len(got) != 2 || got[0] != mayDay || got[1] != -1 {
					t.Errorf("got %v, %v", got, err)
				}
			}
			expectError(t, read[engine.Date](write(t, format, []int32{20574})), "ate")
		})
	}
	expectError(t, read[engine.Date](write(t, "parquet", []time.Time{{}, time.Unix(86400, 1000)})), "1970-01-02T00:00:00.000001Z")
	expect(t, csvio.Read[engine.Date](engine.NewJob("read"), write(t, "csv", []string{"1/5/2026"}), csvio.TimeLayout("02/01/2006")), mayDay)
}

func TestDatesInDirectories(t *testing.T) {
	records := []dated{{Day: mayDay, Maybe: engine.Some(mayDay)}, {Day: mayDay + 1}}
	for _, format := range formats {
		dir := write(t, format, records, sink.By("Day", "Maybe"))
		firstPart(t, filepath.Join(dir, "Day=2026-05-01", "Maybe=2026-05-01"))
		expect(t, read[dated](dir), records...)
	}
	dir := write(t, "parquet", records, sink.By("Day"))
	compact := filepath.Join(t.TempDir(), "Day=20260502")
	if err := os.CopyFS(compact, os.DirFS(filepath.Join(dir, "Day=2026-05-02"))); err != nil {
		t.Fatal(err)
	}
	for _, option := range []parquetio.Option{
		source.InDirectories("Day", ">", mayDay), parquetio.Where("Day", "=", mayDay+1), parquetio.Where("Day", ">=", mayDay.Time().Add(time.Hour)),
	} {
		expect(t, parquetio.Read[dated](engine.NewJob("read"), dir, option), records[1])
		expect(t, parquetio.Read[dated](engine.NewJob("read"), filepath.Dir(compact), option), records[1])
	}
	if _, err := tryWrite(t, "parquet", []dated{{Day: math.MaxInt32}}, sink.By("Day")); err == nil || !strings.Contains(err.Error(), "the years 0 to 9999") {
		t.Errorf("a far date: %v", err)
	}
}

// A condition on directories sees the value that the field gets, however it is spelt.
func TestConditionsOnSpeltDates(t *testing.T) {
	type row[T any] struct {
		N   int
		Day T
	}
	const zoned = "2026-05-01T00:00:00+02:00" // as an instant, it is in April
	root, part := t.TempDir(), os.DirFS(write(t, "parquet", []struct{ N int }{{1}}))
	for _, day := range []string{"2026-05-01", "2026-05-01T00:00:00", "2026%2F05%2F01", "2026.05.01", "01-May-2026", "2026-05-01 00%3A00%3A00%2B00", zoned, "2-May-2026"} {
		if err := os.CopyFS(filepath.Join(root, "day="+day), part); err != nil {
			t.Fatal(err)
		}
	}
	for _, c := range []struct {
		is           string
		dates, times int
	}{{"=", 7, 6}, {"!=", 1, 2}, {"<", 0, 1}, {">=", 8, 7}} {
		for _, option := range []parquetio.Option{source.InDirectories("day", c.is, mayDay), parquetio.Where("day", c.is, mayDay)} {
			dates, err := local.Collect(t.Context(), parquetio.Read[row[engine.Optional[engine.Date]]](engine.NewJob("dates"), root, option))
			if err != nil || len(dates) != c.dates {
				t.Errorf("%s: %d dates, want %d: %v", c.is, len(dates), c.dates, err)
			}
			times, err := local.Collect(t.Context(), parquetio.Read[row[time.Time]](engine.NewJob("times"), root, option))
			if err != nil || len(times) != c.times {
				t.Errorf("%s: %d times, want %d: %v", c.is, len(times), c.times, err)
			}
		}
	}
	type tagged struct {
		N   int
		Day *engine.Date `json:"day,omitempty"`
	}
	root = t.TempDir()
	if err := os.CopyFS(filepath.Join(root, "day="+zoned), os.DirFS(write(t, "json", []struct{ N int }{{1}}))); err != nil {
		t.Fatal(err)
	}
	expect(t, jsonio.ReadWith[tagged](engine.NewJob("json"), root, source.InDirectories("day", "=", mayDay)), tagged{1, &mayDay})
}

func TestDatesAsKeys(t *testing.T) {
	type pair = engine.KV[engine.Date, engine.Date]
	pairs := []pair{{Key: 1, Value: -1}, {Key: -1, Value: 2}, {Key: 1, Value: 3}}
	latest := engine.Summarize(engine.FromSlice(engine.NewJob("test"), pairs), func(p, r *pair) agg.Columns {
		return agg.Columns{agg.Key(&r.Key, &p.Key), agg.Max(&r.Value, &p.Value)}
	})
	expect(t, engine.SortBy(latest, engine.Asc(func(p pair) engine.Date { return p.Key })), pairs[1:]...)
}
