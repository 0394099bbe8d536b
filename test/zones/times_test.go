package zones

import (
	"fmt"
	"slices"
	"testing"
	"time"
	_ "time/tzdata" // the machine may have none

	"fletch/engine"
	"fletch/local"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

var (
	berlin  = must(time.LoadLocation("Europe/Berlin"))
	paris   = must(time.LoadLocation("Europe/Paris"))
	newYork = must(time.LoadLocation("America/New_York"))
)

// timeOf returns a time for each number. They are all different instants, in many zones.
func timeOf(i int64) time.Time {
	at := time.Date(2026, time.March, 1, 0, 0, 0, int(i), time.UTC).Add(time.Duration(i) * time.Hour)
	switch i % 8 {
	case 0:
		return at.In(berlin)
	case 1:
		return at.In(newYork).AddDate(-80, 0, 0)
	case 2:
		return at.Local()
	case 3:
		return at.In(time.FixedZone("Europe/Berlin", 3600))
	case 4:
		return must(time.Parse(time.RFC3339Nano, at.In(time.FixedZone("", int(i%500)*60)).Format(time.RFC3339Nano)))
	case 5:
		return time.Time{}.Add(time.Duration(i - 5))
	default:
		return at
	}
}

// show prints what a job can see of a time's zone.
func show(t time.Time) string {
	const layout = "2006-01-02 15:04:05.999999999 -0700 MST"
	return fmt.Sprintln(t.Format(layout), t.AddDate(0, 6, 0).Format(layout), t.Location(), t.Location() == time.Local)
}

// configs are those whose results must agree.
var configs = []local.Config{
	{Parallelism: 1},
	{Parallelism: 2, Partitions: 5, SplitBytes: 64 << 10, MemoryBytes: 64 << 20},
}

// wantLines compares the lines of a dataset with the wanted ones, in any order.
func wantLines(t *testing.T, got engine.Dataset[string], config local.Config, want []string) {
	t.Helper()
	lines, err := local.CollectWith(t.Context(), got, config)
	if err != nil {
		t.Fatal(err)
	}
	slices.Sort(lines)
	want = slices.Sorted(slices.Values(want))
	if len(lines) != len(want) {
		t.Fatalf("%d lines, want %d", len(lines), len(want))
	}
	for i := range want {
		if lines[i] != want[i] {
			t.Fatalf("line %d is\n%s, want\n%s", i, lines[i], want[i])
		}
	}
}

func linesOf(n int64, line func(int64) string) (lines []string) {
	for i := range n {
		lines = append(lines, line(i))
	}
	return lines
}
