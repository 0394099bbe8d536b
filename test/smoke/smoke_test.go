// Package smoke runs the word count from end to end: as a plugin, on a cluster of real processes.
// It is the one cluster test in make test, so it needs no privileges and builds nothing but fletch and that plugin.
package smoke

import (
	"bytes"
	"encoding/csv"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"

	"fletch/internal/base/diag/failpoint"
	"fletch/test/harness"
	"fletch/test/seed"
)

var fletch = harness.New(harness.Patient...)

func TestMain(m *testing.M) { fletch.Main(m, 1) }

// TestWordCountSurvivesItsLeader kills the leader in the middle of the map stage. A failpoint stops a worker before it
// reports a result, so the stage is unfinished however fast the machine is.
func TestWordCountSurvivesItsLeader(t *testing.T) {
	plugin := fletch.Plugin(t, "../../examples/wordcount")
	input, want := writeTexts(t)
	output := filepath.Join(t.TempDir(), "counts")
	c := fletch.Cluster(t, harness.Size{
		Masters:     3,
		Workers:     2,
		Memory:      "512MiB",
		Slots:       2,
		Failpoints:  true,
		Environment: []string{"FLETCH_UNCONFINED=false"}, // use whichever sandbox this machine allows
	})

	awaitStop := c.Arm(t, failpoint.WorkerCommitted, failpoint.Order{Action: failpoint.Stop, Passage: 3})
	id := c.Detach(t, "--single-attempts", "--partitions=3", "--split-size=1MiB", plugin, "--input", input, "--output", output)
	worker := awaitStop()
	if stage := c.Job(t, id).Stages[0]; stage.Completed == stage.Tasks {
		t.Errorf("the map stage has ended before the kill: %+v", stage)
	}
	fletch.Kill(t, c.Leader(t).PID)
	harness.Eventually(t, "the job has ended", func() bool {
		// A failpoint reports before it stops its process, so a single signal could come too early.
		harness.Must(t, syscall.Kill(worker, syscall.SIGCONT))
		return c.Job(t, id).State != "running"
	})

	c.Run(t, 0, "job", "wait", "--quiet", id)
	if got := readCounts(t, output); !maps.Equal(got, want) {
		t.Errorf("the counts of %d words differ from those of the %d words in the input", len(got), len(want))
	}
}

// writeTexts writes a few megabytes of random words, and returns how often it wrote each.
func writeTexts(t *testing.T) (dir string, counts map[string]int) {
	t.Helper()
	dir, counts = t.TempDir(), map[string]int{}
	words := rand.NewZipf(seed.Rand(t), 1.1, 1, 50_000)
	for _, name := range []string{"a.txt", "b.txt"} {
		var text bytes.Buffer
		for text.Len() < 3<<20 {
			for range 10 {
				word := fmt.Sprint("word", words.Uint64())
				counts[word]++
				text.WriteString(word + " ")
			}
			text.WriteString("\n")
		}
		harness.Must(t, os.WriteFile(filepath.Join(dir, name), text.Bytes(), 0o600))
	}
	return dir, counts
}

func readCounts(t *testing.T, output string) map[string]int {
	t.Helper()
	counts := map[string]int{}
	for name, text := range harness.Parts(t, output) {
		rows, err := csv.NewReader(bytes.NewReader(text)).ReadAll()
		harness.Must(t, err)
		for _, row := range rows[1:] {
			if _, seen := counts[row[0]]; seen {
				t.Fatalf("%s repeats the word %q", name, row[0])
			}
			counts[row[0]], err = strconv.Atoi(row[1])
			harness.Must(t, err)
		}
	}
	return counts
}
