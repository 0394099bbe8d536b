package object_test

import (
	"errors"
	"fmt"
	"maps"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"fletch/engine"
	"fletch/fault"
	"fletch/format/csvio"
	"fletch/format/textio"
	"fletch/internal/base/files/jobinput"
	"fletch/internal/base/files/listing"
	"fletch/internal/base/files/object/objecttest"
	"fletch/internal/base/plan"
	"fletch/internal/base/plan/where"
	"fletch/local"
)

// TestFindRequests counts the pages that are listed. A page has 10 keys.
func TestFindRequests(t *testing.T) {
	m := new(objecttest.Memory)
	root := serve(m)
	for i := range 50 {
		for _, dir := range []string{"texts/", "texts-old/", "logs/2025/", "logs/2026/", "logs/2026/_temporary/0/", "sales/year=2024/", "sales/year=2025/"} {
			put(t, m, fmt.Sprint(dir, i, ".csv"), "x")
		}
	}
	put(t, m, "one.csv", "x")
	put(t, m, "one.csv.gz", "x")
	for pattern, want := range map[string]struct{ files, lists int }{
		"one.csv":          {1, 1},
		"one.*":            {2, 1},
		"texts":            {50, 6}, // one page of texts-old
		"texts/":           {50, 5},
		"logs/2026/1*.csv": {11, 2},
		"logs/2026":        {50, 8}, // two pages of _temporary

		"*/2025/*.csv":        {50, 18}, // one page of each other year
		"texts/1.csv?region=": {1, 1},
	} {
		before := m.Requests()
		_, found, err := listing.Find(t.Context(), []string{root + pattern})
		must(t, err)
		after := m.Requests()
		lists := after["List"] - before["List"]
		after["List"] = before["List"]
		if found.Files != want.files || lists > want.lists || !maps.Equal(before, after) && before["List"] > 0 {
			t.Errorf("%s: %d files by %d listings, want %d by %d; requests %v, before %v", pattern, found.Files, lists, want.files, want.lists, after, before)
		}
	}
}

// TestFindSkips passes over directories that conditions exclude.
func TestFindSkips(t *testing.T) {
	m := new(objecttest.Memory)
	root := serve(m)
	for year := range 5 {
		for i := range 50 {
			put(t, m, fmt.Sprintf("sales/year=%d/%02d.parquet", year, i), "x")
		}
	}
	before := m.Requests()["List"]
	is3, err := where.New("year", "=", []any{3})
	must(t, err)
	source := &plan.Input{Patterns: []string{root + "sales"}, Where: []where.Condition{is3}, Cut: plan.CutBlocks}
	splits, err := jobinput.Splits(t.Context(), &plan.Graph{Nodes: []plan.Node{{Kind: plan.Source, Source: source}}}, []plan.Stage{{}})
	must(t, err)
	// One page for each other year, and six for this one.
	if names, lists := namesOf(splits[0], root), m.Requests()["List"]-before; len(names) != 50 || lists > 10 {
		t.Errorf("%d files by %d listings", len(names), lists)
	}
}

// TestSmallObjects reads many small objects by one request each, and many at the same time.
func TestSmallObjects(t *testing.T) {
	const objects = 2000
	m := new(objecttest.Memory)
	root := serve(m)
	for i := range objects {
		put(t, m, fmt.Sprintf("texts/%05d", i), fmt.Sprintln("line", i))
	}
	const together = 30
	var begun atomic.Int32
	all := make(chan struct{})
	m.Fail = func(method, _ string) error {
		if method != "Get" {
			return nil
		}
		if begun.Add(1) == together {
			close(all)
		}
		select {
		case <-all:
		case <-time.After(time.Minute):
			return errors.New("the next objects are not read ahead")
		}
		return nil
	}
	lines, err := local.Collect(t.Context(), textio.Read(engine.NewJob("small"), root+"texts"))
	must(t, err)
	if len(lines) != objects || !strings.HasPrefix(lines[7], "line 7") {
		t.Errorf("%d lines, want %d", len(lines), objects)
	}
	if n := m.Requests()["Get"]; n != objects {
		t.Errorf("%d requests for %d objects", n, objects)
	}
}

// TestPartsWaitTogether stores more parts at the same time than one core has slots, whether each has a task of its own or not.
func TestPartsWaitTogether(t *testing.T) {
	const together = 8
	for records, tasks := range map[int64]int{100: 1, 3_000_000: together} {
		m := new(objecttest.Memory)
		var begun atomic.Int32
		all := make(chan struct{})
		m.Fail = func(method, key string) error {
			if method != "Put" || !strings.Contains(key, "_temporary/parts") {
				return nil
			}
			if begun.Add(1) == together {
				close(all)
			}
			select {
			case <-all:
				return nil
			case <-time.After(time.Minute):
				return fault.WithClass(fault.Permanent, fmt.Errorf("only %d parts are stored at once", begun.Load()))
			}
		}
		job := engine.NewJob("parts")
		csvio.Write(engine.Count(engine.Range(job, 0, records)), serve(m)+"out")
		done, err := local.Run(t.Context(), job, local.Config{Parallelism: 1, Partitions: together})
		must(t, err)
		if got := done.Stages[1].Tasks; got != tasks {
			t.Errorf("%d tasks have written the parts, want %d", got, tasks)
		}
	}
}
