package iceberg

import (
	"testing"
	"time"

	"fletch/format/internal/table"
)

func TestBoundsThatWereCut(t *testing.T) {
	for _, c := range []struct {
		typ                  string
		lower, upper, stored any
		value, beyond        any // as a job spells them
	}{
		{"timestamptz", int64(5000), int64(5000), int64(5999), time.UnixMicro(5999), time.UnixMicro(6000)},
		{"timestamp", int64(-5000), int64(-5000), int64(-5999), time.UnixMicro(-5999), time.UnixMicro(-6000)},
		{"timestamp", int64(5001), int64(5001), int64(5001), time.UnixMicro(5001), time.UnixMicro(5002)},
		{"timestamp_ns", int64(1e6), int64(1e6), int64(2e6 - 1), time.Unix(0, 2e6-1), time.Unix(0, 2e6)},
		{"timestamp_ns", int64(1000), int64(1000), int64(1999), time.Unix(0, 1999), time.Unix(0, 2000)},
		{"string", "ab", "ab", "abc", "abc", "ac"},
		{"string", "ab", "ab\ufffd", "ab😀", "ab😀", "ad"},
		{"binary", []byte{1}, []byte{1}, []byte{1, 255, 255}, []byte{1, 255, 255}, []byte{3}},
	} {
		l, lower, upper := newLake(t.TempDir(), column(2, "c", c.typ)), binaryOf(c.lower), binaryOf(c.upper)
		summarized := l.manifest(l.spec(by("identity", 2)), object{"path": "/summary", "p0": c.stored})
		summarized["summaries"] = []object{{"lower": lower, "upper": upper}}
		file := object{"path": "/file", "lower": pair(2, lower), "upper": pair(2, upper)}
		l.commit("append", l.manifest(0, file), summarized)
		expect(t, l.plan(Where("c", "=", c.value)), "/file /summary")
		expect(t, l.plan(Where("c", "=", c.beyond)), "")

		f := new(table.Field)
		must(setType(f, []byte(table.Quote(c.typ))))
		if (fieldSummary{Lower: &lower, Upper: &upper}).excludes(f, binaryOf(c.stored)) {
			t.Errorf("ReplacePartitions would keep the %s %v", c.typ, c.stored)
		}
	}
}
