package randomjob

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// outputs reads what the engine has written, and collects its differences from the model.
type outputs struct {
	dir  string
	errs []error
}

func (o *outputs) fail(name string, err error) {
	o.errs = append(o.errs, fmt.Errorf("output %s: %w", name, err))
}

// read returns the lines of an output.
func (o *outputs) read(name string) (lines []string) {
	parts, err := filepath.Glob(filepath.Join(o.dir, name, "part-*"))
	if err != nil {
		o.fail(name, err)
	}
	for _, part := range parts {
		text, err := os.ReadFile(part)
		if err != nil {
			o.fail(name, err)
		}
		for line := range strings.Lines(string(text)) {
			lines = append(lines, strings.TrimSuffix(line, "\n"))
		}
	}
	return lines
}

// compare checks that an output has the wanted lines, in any order.
func (o *outputs) compare(name string, want, got []string) {
	if len(want) == 0 {
		o.fail(name, fmt.Errorf("the model has no records to compare %d lines with", len(got)))
	}
	missing := without(want, got)
	extra := without(got, want)
	if len(missing)+len(extra) > 0 {
		o.fail(name, fmt.Errorf("%d of %d lines are missing, and %d are extra\nmissing: %q\nextra:   %q",
			len(missing), len(want), len(extra), missing[:min(len(missing), 1)], extra[:min(len(extra), 1)]))
	}
}

// without returns the lines that remain if each of the others cancels one equal line, in sorted order.
func without(lines, others []string) (rest []string) {
	counts := map[string]int{}
	for _, line := range others {
		counts[line]++
	}
	for _, line := range lines {
		counts[line]--
		if counts[line] < 0 {
			rest = append(rest, line)
		}
	}
	slices.Sort(rest)
	return rest
}

// draws returns the draws in a witness, by ID. It checks that each record has exactly one, and that they are possible.
func (o *outputs) draws(name string, records []record, possible func(sorted []int64) bool) map[int64]int64 {
	draws := map[int64]int64{}
	var want, got []string
	for _, r := range records {
		want = append(want, strconv.FormatInt(r.ID, 10))
	}
	for _, line := range o.read(name) {
		var id, draw int64
		if _, err := fmt.Sscan(line, &id, &draw); err != nil {
			o.fail(name, err)
		}
		draws[id] = draw
		got = append(got, strconv.FormatInt(id, 10))
	}
	o.compare(name, want, got)
	if !possible(slices.Sorted(maps.Values(draws))) {
		o.fail(name, fmt.Errorf("no execution gives these %d draws", len(draws)))
	}
	return draws
}
