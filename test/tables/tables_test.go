//go:build spark

package tables

import (
	"flag"
	"fmt"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"fletch/test/seed"
)

var (
	scale = flag.Float64("scale", 1, "multiplies the number of histories, and the length of races")
	keep  = flag.String("keep", "", "absolute path of a directory that keeps the tables; those that it has are not written again")
)

// The versions that spark/run.sh takes.
const spark3, spark4 = "3.5", "4.1"

// historiesPerFormat is a multiple of 6: consecutive seeds cycle through the format versions, column mappings and checkpoint policies.
const historiesPerFormat = 12

func TestHistories(t *testing.T) {
	dir := tablesDir(t)
	first := seed.Get(t)
	seeds := map[string]uint64{}
	var names, missing []string
	for n := range uint64(math.Ceil(*scale * historiesPerFormat)) {
		for _, format := range []string{"iceberg", "delta"} {
			name := fmt.Sprintf("%s_%d", format, first+n)
			names, seeds[name] = append(names, name), first+n
			if _, err := loadHistory(filepath.Join(dir, name)); err != nil {
				missing = append(missing, name)
			}
		}
	}
	if len(missing) > 0 {
		run(t, "spark/run.sh", append([]string{spark4, "main.py", dir}, missing...)...)
	}
	for _, name := range names {
		t.Run(name, func(t *testing.T) {
			run(t, "go", "run", "-tags=spark", writeProgram(t, filepath.Join(dir, name), seeds[name]))
		})
	}
}

// tablesDir returns a directory that remains if the test fails. Iceberg's paths are absolute, so a table can't be moved afterwards.
func tablesDir(t *testing.T) string {
	if *keep != "" {
		return *keep
	}
	dir, err := os.MkdirTemp("", "fletch-tables-") //nolint:usetesting // it may outlive the test
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("check these tables again with -keep=%s", dir)
		} else {
			os.RemoveAll(dir)
		}
	})
	return dir
}

const program = `package main

import (
	"context"
	"fmt"
	"log"
	"time"

	"fletch/engine"
	"fletch/test/tables"
)

func main() {
	counts, err := tables.Check(context.Background(), %q, %d, map[string]tables.Reader{
%s	})
	fmt.Println("compared", counts)
	if err != nil {
		log.Fatal(err)
	}
}
`

// writeProgram returns the source file of the program that checks a history.
func writeProgram(t *testing.T, dir string, seed uint64) string {
	h, err := loadHistory(dir)
	if err != nil {
		t.Fatal(err)
	}
	var readers strings.Builder
	seen := map[string]bool{}
	for _, s := range h.States {
		if !seen[s.Type] {
			fmt.Fprintf(&readers, "\t\t%q: tables.Read[%[1]s],\n", s.Type)
		}
		seen[s.Type] = true
	}
	file := filepath.Join(dir, "main.go")
	if err := os.WriteFile(file, fmt.Appendf(nil, program, dir, seed, readers.String()), 0o644); err != nil {
		t.Fatal(err)
	}
	return file
}

func run(t *testing.T, name string, args ...string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), name, args...)
	cmd.Stdout = t.Output()
	cmd.Stderr = cmd.Stdout
	if err := cmd.Run(); err != nil {
		t.Fatalf("%s: %v", cmd, err)
	}
}
