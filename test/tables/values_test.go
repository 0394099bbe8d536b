//go:build spark

package tables

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"fletch/engine"
	"fletch/format/delta"
	"fletch/format/parquetio"
	"fletch/local"
)

// cell is a row with one value.
type cell[T any] struct {
	ID int64 `fletch:"id"`
	V  T     `fletch:"v"`
}

func cells[T any](values ...T) (all []cell[T]) {
	for i, v := range values {
		all = append(all, cell[T]{int64(i), v})
	}
	return all
}

func times(texts ...string) (all []time.Time) {
	for _, text := range texts {
		all = append(all, must(time.Parse(time.DateTime, text)))
	}
	return all
}

// set changes a setting of Spark until the test ends.
func (x *target) set(name, value string) {
	x.sql("set " + name + " = " + value)
	x.t.Cleanup(func() { x.sql("reset " + name) })
}

// testValues checks that Spark takes the values in metadata as Fletch means them.
func (e *engines) testValues(t *testing.T) {
	t.Run("spelling", e.testSpelling)
	t.Run("zone", e.testZone)
	t.Run("calendar", e.testCalendar)
	t.Run("metrics", e.testMetrics)
}

func (e *engines) testSpelling(t *testing.T) {
	instants := times("2026-05-01 10:00:00", "2026-05-01 10:00:00.12", "1969-12-31 23:59:59.999999")
	overwrites(t, e, "timestamp", instants...)
	overwrites(t, e, "timestamp_ntz", instants...)
	overwrites(t, e, "double", 0, 1, 1e7, -1.5e-4, 0.001, 1e100, math.Inf(-1), math.NaN())
	overwrites[float32](t, e, "float", 0.1, 100, 1e7, 1e-4)
	tiny := engine.MustDecimal[engine.Decimal[engine.Places8]]
	overwrites(t, e, "decimal(12, 8)", tiny("0"), tiny("0.000001"), tiny("2.5"))
}

// overwrites checks that Spark's dynamic overwrite removes the rows of Fletch, and the other way round.
func overwrites[T any](t *testing.T, e *engines, typ string, values ...T) {
	name, _, _ := strings.Cut(typ, "(")
	e.withTable(t, "delta "+name, func(x *target) {
		x.set("spark.sql.sources.partitionOverwriteMode", "dynamic")
		x.sql("create table $t (id long, v " + typ + ") using delta partitioned by (v)")
		x.query = x.query.with(nil, delta.ReadZone("UTC"))
		x.check(put(x, cells(values...), x.partitions, delta.WriteZone("UTC")))
		x.sql("insert overwrite $t select -1, v from $t")
		x.holds(fmt.Sprintf("select max(id) = -1 and count(*) = %d from $t", len(values)))
		x.check(put(x, cells(values...), x.partitions, delta.WriteZone("UTC")))
		allRead(x, cells(values...))
	})
}

func (e *engines) testZone(t *testing.T) {
	e.withTable(t, "delta Berlin", func(x *target) {
		const zone = "Europe/Berlin"
		x.set("spark.sql.session.timeZone", zone)
		x.set("spark.sql.sources.partitionOverwriteMode", "dynamic")
		all := cells(times("2026-05-01 08:00:00", "2026-05-01 10:00:00",
			"2026-10-25 00:00:00", "2026-10-25 01:00:00")...) // the clocks show the same at these two
		x.sql("create table $t (id long, v timestamp, seen timestamp) using delta partitioned by (v)",
			"insert into $t values (0, timestamp '2026-05-01 10:00', now()), (-1, timestamp '2026-05-01 12:00', now())")
		if err := put(x, all[1:2], x.partitions); err != nil && !strings.Contains(err.Error(), "delta.WriteZone") {
			x.t.Error(err) // it either knows the times, or changes nothing
		}
		x.check(put(x, all[1:], x.partitions, delta.WriteZone(zone)))
		x.sql("insert overwrite $t select * from $t where id = 1")
		x.query, x.readers = x.query.with(nil, delta.ReadZone(zone)), []string{"Spark"} // the others know no zones
		allRead(x, all)
	})
}

func (e *engines) testCalendar(t *testing.T) {
	type early struct {
		At  time.Time
		Day engine.Date
	}
	const query = "select string(at) = '0001-01-01 00:00:00' and string(day) = '1500-03-01' from "
	rows := []early{{Day: engine.DateOf(times("1500-03-01 00:00:00")[0])}}
	e.withTable(t, "delta early", func(x *target) {
		x.check(put(x, rows, x.create))
		job := engine.NewJob("files")
		parquetio.Write(engine.FromSlice(job, rows), x.root+"-files")
		must(local.Run(x.t.Context(), job, config))
		for _, mode := range []string{"EXCEPTION", "LEGACY"} {
			x.set("spark.sql.parquet.datetimeRebaseModeInRead", mode)
			x.holds(query + "$t")
			x.holds(query + "parquet.`" + x.root + "-files`")
		}
	})
}

// testMetrics has Spark compute aggregates, for which it uses the table's metadata if it can.
func (e *engines) testMetrics(t *testing.T) {
	type row struct {
		Word, Huge          string
		Zero, Infinite, NaN float64
		Spot                point
	}
	long := strings.Repeat("é", 70)
	rows := []row{
		{"b", "b", 1, 1, 1, point{}},
		{long, strings.Repeat(long, 70), 0, math.Inf(1), math.NaN(), point{Label: &long}},
	}
	for _, name := range []string{"iceberg full", "iceberg truncate", "iceberg counts", "iceberg none", "delta plain"} {
		e.withTable(t, name, func(x *target) {
			x.check(put(x, rows[:0], x.create))
			mode := strings.Replace(strings.Fields(name)[1], "truncate", "truncate(4)", 1)
			x.sql("alter table $t set tblproperties ('write.metadata.metrics.default' = '"+mode+"')",
				"alter table $t add column absent int")
			for one := range slices.Chunk(rows, 1) {
				x.check(put(x, one))
			}
			for _, fact := range []string{
				"max(word) = repeat('é', 70)", "max(spot.label) = repeat('é', 70)", "max(huge) = repeat('é', 4900)",
				"string(min(zero)) = '0.0'", "max(infinite) = double('inf')", "isnan(max(nan))", "min(nan) = 1",
				"count(absent) = 0", "max(absent) is null",
			} {
				x.holds("select " + fact + " from $t")
			}
		})
	}
}
