// Package smoke runs the README's job from end to end: the word count, as a plugin, on a cluster of real processes.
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
	"testing"

	"fletch/internal/failpoint"
	"fletch/test/harness"
	"fletch/test/seed"
)

var fletch = harness.New(harness.Patient...)

func TestMain(m *testing.M) { fletch.Main(m, 2) }

// TestWordCountSurvivesItsLeader kills the leader at a failpoint, so the job is unfinished however fast the machine is.
func TestWordCountSurvivesItsLeader(t *testing.T) {
	plugin := fletch.Plugin(t, "../../examples/wordcount")
	input, want := writeTexts(t)
	for name, point := range map[string]failpoint.Point{
		"before the reduce stage": failpoint.MasterPlanning,
		"during the commit":       failpoint.MasterPublished,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := fletch.Cluster(t, harness.Size{
				Masters:     3,
				Workers:     2,
				Memory:      "512MiB",
				Slots:       2,
				Failpoints:  true,
				Environment: []string{"FLETCH_UNCONFINED=false"}, // use whichever sandbox this machine allows
			})
			output := filepath.Join(t.TempDir(), "counts")
			awaitKill := c.Arm(t, point, failpoint.Order{Action: failpoint.Kill, Passage: 1})
			id := c.Detach(t, "--partitions", "3", "--split-size", "1MiB", plugin, "--input", input, "--output", output)
			awaitKill()
			c.Run(t, 0, "job", "wait", "--quiet", id)

			if got := readCounts(t, output); !maps.Equal(got, want) {
				t.Errorf("the counts of %d words differ from those of the %d words in the input", len(got), len(want))
			}
			if alive := fletch.Alive(c.Masters); len(alive) != 2 {
				t.Errorf("these masters are running, want two: %v", alive)
			}
			if stages := c.Job(t, id).Stages; stages[0].Tasks < 2 {
				t.Errorf("the shuffle had a single producer: %+v", stages)
			}
		})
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
