package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"go.uber.org/goleak"

	"fletch/engine"
	"fletch/examples/internal/exampletest"
	"fletch/format/parquetio"
	"fletch/local"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// arrive copies a file of the example into the input.
func arrive(t *testing.T, input, name string) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("events", name))
	must(t, err)
	must(t, os.WriteFile(filepath.Join(input, name), text, 0o600))
}

func run(t *testing.T, input, output string, config local.Config) error {
	t.Helper()
	job, err := Job([]string{"--input", input, "--output", output})
	must(t, err)
	_, err = local.Run(t.Context(), job, config)
	return err
}

func want(t *testing.T, output string, want ...string) {
	t.Helper()
	rows, err := local.Collect(t.Context(), parquetio.Read[row](engine.NewJob("read"), output))
	must(t, err)
	var got []string
	for _, r := range rows {
		got = append(got, fmt.Sprintf("%d %v %s %s", r.ID, r.Day, r.Time.UTC().Format("15:04"), r.Message))
	}
	if slices.Sort(got); !slices.Equal(got, want) {
		t.Errorf("the output has %q, want %q", got, want)
	}
}

var (
	monday  = []string{"1 2026-05-04 08:15 door opened", "2 2026-05-04 17:40 door closed", "3 2026-05-04 23:30 alarm tested"}
	tuesday = []string{"4 2026-05-04 23:59 battery low", "5 2026-05-05 08:05 door opened"}
)

// TestNights runs the job twice after each file.
func TestNights(t *testing.T) {
	input, output := t.TempDir(), filepath.Join(t.TempDir(), "events")
	for _, name := range []string{"monday.jsonl", "tuesday.jsonl"} {
		arrive(t, input, name)
		must(t, run(t, input, output, local.Config{}))
		must(t, run(t, input, output, local.Config{}))
	}
	want(t, output, slices.Concat(monday, tuesday)...)
	want(t, output+"/day=2026-05-05", tuesday[1])
}

// TestChangedFile rewrites a file that was consumed.
func TestChangedFile(t *testing.T) {
	input, output := t.TempDir(), filepath.Join(t.TempDir(), "events")
	arrive(t, input, "monday.jsonl")
	must(t, run(t, input, output, local.Config{}))
	must(t, os.WriteFile(filepath.Join(input, "monday.jsonl"), []byte(`{"id": 9}`), 0o600))
	if err := run(t, input, output, local.Config{}); err == nil || !strings.Contains(err.Error(), "monday.jsonl has changed") {
		t.Errorf("the job ends with %v", err)
	}
	must(t, run(t, input, output, local.Config{Adopt: true}))
	arrive(t, input, "tuesday.jsonl")
	must(t, run(t, input, output, local.Config{}))
	want(t, output, slices.Concat(monday, tuesday)...)
}

func TestStrayArgument(t *testing.T) { exampletest.Stray(t, Job) }
