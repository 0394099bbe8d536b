// Versions 1.0 and 1.7 stored nothing but outputs, whose JSON ignores tags and methods. Version 1.0 had three formats,
// and could neither append nor use an object store.

package stored

import (
	"errors"
	"io/fs"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"fletch/engine"
	"fletch/fault"
	"fletch/format/arrowio"
	"fletch/format/csvio"
	"fletch/format/jsonio"
	"fletch/format/parquetio"
	"fletch/format/sink"
	"fletch/format/textio"
	"fletch/internal/base/diag/faulttest"
	"fletch/local"
	"fletch/test/stored/internal/fixture"
)

// orderFormat writes orders, and reads them as the results of order.String.
type orderFormat struct {
	write   func(in engine.Dataset[order], dir string, options ...sink.Option)
	read    func(job *engine.Job, dir string) engine.Dataset[string]
	options []sink.Option
}

// orderFormats are named like their directories in the fixtures.
var orderFormats = map[string]orderFormat{
	"csv":            {write: csvio.WriteWith[order], read: asText(csvio.Read[order])},
	"json":           {write: jsonio.WriteWith[order], read: asText(jsonio.ReadWith[order])},
	"text":           {write: writeText, read: readText},
	"arrow":          {write: arrowio.WriteWith[order], read: asText(arrowio.ReadWith[order])},
	"parquet":        {write: parquetio.WriteWith[order], read: asText(parquetio.Read[order])},
	"json-gzip":      {jsonio.WriteWith[order], asText(jsonio.ReadWith[order]), []sink.Option{sink.Gzip()}},
	"parquet-by-day": {parquetio.WriteWith[order], asText(parquetio.Read[order]), []sink.Option{sink.By("day")}},
}

func asText[O any](
	read func(*engine.Job, string, ...O) engine.Dataset[order],
) func(*engine.Job, string) engine.Dataset[string] {
	return func(job *engine.Job, dir string) engine.Dataset[string] {
		return engine.Map(read(job, dir), order.String)
	}
}

func writeText(in engine.Dataset[order], dir string, options ...sink.Option) {
	textio.WriteWith(engine.Map(in, order.String), dir, options...)
}

// untaggedOrder has the columns that the releases wrote for an order.
type untaggedOrder struct {
	Number   int64
	Customer string
	Price    int64
	Weight   float64
	Placed   time.Time
	Day      int64 `fletch:"day"`
}

func writeUntagged(in engine.Dataset[order], dir string, options ...sink.Option) {
	jsonio.WriteWith(engine.Map(in, func(o order) untaggedOrder {
		return untaggedOrder{o.Number, o.Customer, int64(o.Price), o.Weight, o.Placed, o.Day}
	}), dir, options...)
}

func readText(job *engine.Job, dir string) engine.Dataset[string] { return textio.Read(job, dir) }

func TestFormatsOf10(t *testing.T) {
	for name, days := range map[string]int64{"formats": 1, "formats-killed": 0} {
		fixture.Fixture{Name: name, Only: "1.0"}.Test(t, func(t *testing.T) {
			for _, dir := range []string{"csv", "json", "text"} {
				orderFormats[dir].appendAndReplace(t, dir, days)
			}
			wantNothingStaged(t)
		})
	}
}

// In the killed fixture, each append of the second day has its parts in place, and has not committed them.
func TestFormatsOf17(t *testing.T) {
	for name, days := range map[string]int64{"formats": 2, "formats-killed": 1} {
		fixture.Fixture{Name: name, Only: "1.7"}.Test(t, func(t *testing.T) {
			for dir, format := range orderFormats {
				if name == "formats-killed" {
					reserveFor(t, dir+"/_temporary/fletch", "1") // a process that has ended
				}
				format.appendAndReplace(t, dir, days)
				format.appendAndReplace(t, bucketURL+dir, days)
			}
			wantNothingStaged(t)
		})
	}
}

// A replacement finds the release's own manifest only if no append has come first.
func TestReplaceOutputsOf10And17(t *testing.T) {
	fixture.Fixture{Name: "formats", Only: "1.0"}.Test(t, func(t *testing.T) {
		orderFormats["csv"].replace(t, "csv")
	})
	fixture.Fixture{Name: "formats", Only: "1.7"}.Test(t, func(t *testing.T) {
		for _, dir := range []string{"json", "parquet-by-day"} {
			orderFormats[dir].replace(t, dir)
			orderFormats[dir].replace(t, bucketURL+dir)
		}
	})
}

// appendAndReplace continues an output that has the days from 1 to last.
func (f orderFormat) appendAndReplace(t *testing.T, dir string, last int64) {
	if last > 0 {
		f.wantDays(t, dir, 1, last)
	}
	quarantined := quarantineOf(t, dir)
	appending := f
	if last > 0 && strings.Contains(dir, "json") { // the tags would rename the columns
		faulttest.Want(t, f.writeDay(t, dir, last+1, sink.Append()), fault.Permanent, "keep the earlier columns")
		appending.write = writeUntagged
	}
	must(t, appending.writeDay(t, dir, last+1, sink.Append()))
	f.wantDays(t, dir, 1, last+1)
	if have := quarantineOf(t, dir); have != quarantined {
		t.Errorf("an append has changed the quarantine of %s from %q to %q", dir, quarantined, have)
	}
	f.replace(t, dir)
}

func (f orderFormat) replace(t *testing.T, dir string) {
	const day = 9
	must(t, f.writeDay(t, dir, day, sink.Replace()))
	f.wantDays(t, dir, day, day)
	if left := quarantineOf(t, dir); left != "" {
		t.Errorf("the replaced %s keeps the quarantine %q", dir, left)
	}
}

func (f orderFormat) writeDay(t *testing.T, dir string, day int64, mode sink.Option) error {
	job := engine.NewJob("orders")
	f.write(engine.FromSlice(job, ordersOf(day)), dir, append([]sink.Option{mode}, f.options...)...)
	_, err := local.Run(t.Context(), job, local.Config{})
	return err
}

func (f orderFormat) wantDays(t *testing.T, dir string, first, last int64) {
	t.Helper()
	have, err := local.Collect(t.Context(), f.read(engine.NewJob("check"), dir))
	must(t, err)
	var want []string
	for day := first; day <= last; day++ {
		for _, o := range ordersOf(day) {
			want = append(want, o.String())
		}
	}
	if slices.Sort(have); !slices.Equal(have, want) {
		t.Fatalf("%s has\n%s\nwant\n%s", dir, strings.Join(have, "\n"), strings.Join(want, "\n"))
	}
}

// quarantineOf returns nothing if an output has no quarantine.
func quarantineOf(t *testing.T, dir string) string {
	name := dir + "/_quarantine.jsonl"
	if key, inStore := strings.CutPrefix(name, bucketURL); inStore {
		return string(objects(t)[key])
	}
	content, err := os.ReadFile(name)
	if !errors.Is(err, fs.ErrNotExist) {
		must(t, err)
	}
	return string(content)
}
