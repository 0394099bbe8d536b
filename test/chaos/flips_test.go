//go:build integration

package chaos

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"fletch/test/harness"
)

// TestFlips runs on workers with little memory, so that some of the data between stages is in files.
func TestFlips(t *testing.T) {
	f := newField(t, "256MiB", harness.Patient...) // it counts attempts
	peace := f.peace(t)
	flips := f.expose(t, storm{"flips", 1, 3, (*job).flips})
	t.Logf("%s", table([]*figures{peace, flips}))
	if len(flips.faults) < 2 && len(flips.took) > 0 {
		t.Error("want bytes flipped in files and in memory")
	}
}

// flips changes a byte in the output of each task of the first stage except one, before the second stage reads it. Each changed byte must
// be detected, and its task must run again.
func (j *job) flips() {
	j.t.Helper()
	last := moment{0, keys[0] - 1}
	j.begin(last)
	j.next()
	harness.Await(j.t, func() error {
		if n := j.status().Stages[0].Completed; n != keys[0]-1 {
			return fmt.Errorf("%d tasks are completed", n)
		}
		return nil
	})
	flipped := 0
	for where, files := range j.written() {
		for _, file := range files {
			flip(j.t, file, j.random)
		}
		j.figures.faults["bytes flipped in "+where] += len(files)
		flipped += len(files)
	}
	if flipped != keys[0]-1 {
		j.t.Errorf("%d outputs were found, of %d tasks", flipped, keys[0]-1)
	}
	j.pass(last)
	j.Run(j.t, 0, "job", "wait", "--quiet", j.id)
	if s := j.status().Stages[0]; s.Attempts != s.Tasks+flipped {
		j.t.Errorf("%d outputs were damaged, and %d tasks were attempted %d times", flipped, s.Tasks, s.Attempts)
	}
}

// written returns what tasks have written for others: files in the workers' directories, and memory files that the workers have open.
func (j *job) written() map[string][]string {
	j.t.Helper()
	found := map[string][]string{}
	for _, w := range j.Workers {
		files, err := filepath.Glob(filepath.Join(j.Dir, w.ID, "work", "*", "*.shuffle"))
		harness.Must(j.t, err)
		found["files"] = append(found["files"], files...)
		open, err := filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", w.PID))
		harness.Must(j.t, err)
		for _, file := range open {
			if to, err := os.Readlink(file); err == nil && strings.HasPrefix(to, "/memfd:fletch ") && complete(file) {
				found["memory"] = append(found["memory"], file)
			}
		}
	}
	return found
}

// complete reports whether a file ends with the footer of a shuffle output.
func complete(file string) bool {
	const footerBytes = 32
	b, err := os.ReadFile(file)
	return err == nil && len(b) > footerBytes && string(b[len(b)-footerBytes:][:4]) == "FSLI"
}

// flip changes a random bit of a file.
func flip(t *testing.T, file string, random *rand.Rand) {
	t.Helper()
	f, err := os.OpenFile(file, os.O_RDWR, 0)
	harness.Must(t, err)
	defer f.Close()
	info, err := f.Stat()
	harness.Must(t, err)
	at, b := random.Int64N(info.Size()), make([]byte, 1)
	_, err = f.ReadAt(b, at)
	harness.Must(t, err)
	b[0] ^= 1 << random.IntN(8)
	_, err = f.WriteAt(b, at)
	harness.Must(t, err)
}
