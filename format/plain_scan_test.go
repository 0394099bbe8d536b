package format_test

import (
	"net/netip"
	"testing"
	"time"

	"fletch/engine"
	"fletch/format/arrowio"
	"fletch/format/csvio"
	"fletch/format/delta"
	"fletch/format/iceberg"
	"fletch/format/parquetio"
	"fletch/format/source"
	"fletch/internal/base/plan"
)

// grade has methods, which only the natural form calls.
type grade int8

func (g grade) MarshalText() ([]byte, error) { return []byte{'A' + byte(g)}, nil }

func (g *grade) UnmarshalText(text []byte) error {
	*g = grade(text[0] - 'A')
	return nil
}

type scanCode int32

func init() {
	engine.RegisterCodec(func(c scanCode) (int64, error) { return int64(c), nil }, func(n int64) (scanCode, error) { return scanCode(n), nil })
}

func TestPlainScans(t *testing.T) {
	type plain struct {
		ID    int64
		Name  engine.Optional[string]
		At    time.Time
		Tags  map[string][]int32
		Extra any
		Grade grade
	}
	type converted struct {
		ID    int64
		Peers []netip.Addr
	}
	even := func(id int64) bool { return id%2 == 0 }
	for name, c := range map[string]struct {
		read  func(*engine.Job)
		plain bool
	}{
		"Parquet":     {func(j *engine.Job) { parquetio.Read[plain](j, "in") }, true},
		"Arrow":       {func(j *engine.Job) { arrowio.Read[plain](j, "in") }, true},
		"Delta Lake":  {func(j *engine.Job) { delta.Read[plain](j, "in") }, true},
		"Iceberg":     {func(j *engine.Job) { iceberg.Read[plain](j, "in") }, true},
		"a pointer":   {func(j *engine.Job) { parquetio.Read[*plain](j, "in") }, true},
		"a condition": {func(j *engine.Job) { parquetio.Read[plain](j, "in", parquetio.Where("ID", ">", 1)) }, true},

		"CSV":                   {func(j *engine.Job) { csvio.Read[int64](j, "in") }, false},
		"a function of a table": {func(j *engine.Job) { delta.Read[plain](j, "in", delta.Where("ID", "if", even)) }, false},
		"a nested function": {func(j *engine.Job) {
			parquetio.Read[plain](j, "in", parquetio.AnyOf(parquetio.Where("ID", "=", 1), parquetio.Where("ID", "if", even)))
		}, false},
		"methods":                     {func(j *engine.Job) { iceberg.Read[converted](j, "in") }, false},
		"methods of a map's keys":     {func(j *engine.Job) { parquetio.Read[struct{ M map[netip.Addr]int }](j, "in") }, false},
		"a codec":                     {func(j *engine.Job) { parquetio.Read[*struct{ C engine.Optional[scanCode] }](j, "in") }, false},
		"methods of the natural form": {func(j *engine.Job) { arrowio.ReadWith[plain](j, "in", source.Natural()) }, false},
	} {
		job := engine.NewJob("scan")
		c.read(job)
		if got := job.Program()[0].Role == plan.RolePlainScan; got != c.plain {
			t.Errorf("%s: the scan is plain: %t, want %t", name, got, c.plain)
		}
	}
}
