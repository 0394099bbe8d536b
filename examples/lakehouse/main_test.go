package main

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"go.uber.org/goleak"

	"fletch/engine"
	"fletch/examples/internal/exampletest"
	"fletch/format/delta"
	"fletch/local"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// run runs the job up to a version, and returns all rows of its output.
func run(t *testing.T, output, version string) (rows []string) {
	t.Helper()
	job, err := Job([]string{"--input", "orders", "--output", output, "--up-to", version})
	must(t, err)
	_, err = local.Run(t.Context(), job, local.Config{})
	must(t, err)
	orders, err := local.Collect(t.Context(), delta.Read[order](engine.NewJob("read"), output))
	must(t, err)
	for _, o := range orders {
		rows = append(rows, fmt.Sprintf("%d %v %s %v", o.ID, o.Day, o.Item, o.Price))
	}
	slices.Sort(rows)
	return rows
}

// TestRuns stops at various versions before, at and after the compaction, which is version 3.
func TestRuns(t *testing.T) {
	all := []string{
		"1 2026-05-04 kettle 34.90", "2 2026-05-04 teapot 21.00", "3 2026-05-05 mug 7.50",
		"4 2026-05-06 strainer 4.25", "5 2026-05-06 tray 18.00", "6 2026-05-07 saucer 3.80",
	}
	rowsAt := map[string]int{"0": 2, "1": 3, "2": 5, "3": 5, "4": 6, "-1": 6}
	for _, versions := range []string{"1 -1 -1", "0 1 1 2 3 4", "3 -1"} {
		output := filepath.Join(t.TempDir(), "archive")
		for version := range strings.FieldsSeq(versions) {
			if got, want := run(t, output, version), all[:rowsAt[version]]; !slices.Equal(got, want) {
				t.Errorf("runs up to %s: after %s, the output has %q, want %q", versions, version, got, want)
			}
		}
	}
}

func TestStrayArgument(t *testing.T) { exampletest.Stray(t, Job) }
