package local_test

import (
	"errors"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"fletch/engine"
	"fletch/format/csvio"
	"fletch/internal/driver/control/journal"
	"fletch/local"
)

// A job fails while one of its tasks has finished and another one waits. The journal has all three, and what the first one has counted.
func TestJournalOfAFailure(t *testing.T) {
	const each = 1 << 17 // numbers in a split
	waits := make(chan struct{})
	tell := sync.OnceFunc(func() { close(waits) }) // a task may run again to look for the record that fails
	job := engine.NewJob("fails")
	numbers := engine.Process(engine.Range(job, 0, 3*each), func(task *engine.Task, n int64, _ func(int64)) error {
		switch n {
		case 0:
			task.Add("begun", 1)
		case each:
			task.Add("waits", 1)
			return task.Do(func() error {
				tell()
				<-task.Context().Done()
				return nil
			})
		case 2 * each:
			return errors.Join(task.Do(func() error { <-waits; return nil }), errors.New("it fails"))
		}
		return nil
	})
	dir := t.TempDir()
	csvio.Write(engine.Count(numbers), filepath.Join(dir, "out"))
	if _, err := local.Run(t.Context(), job, local.Config{Parallelism: 2, Journal: filepath.Join(dir, "journal")}); err == nil {
		t.Fatal("the job succeeded")
	}
	f, err := os.Open(filepath.Join(dir, "journal"))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	r, err := journal.Read(f, 10)
	if err != nil {
		t.Fatal(err)
	}
	outcomes := map[int]string{}
	for _, a := range r.Attempts {
		outcomes[a.Task] = a.Outcome
	}
	if outcomes[1] != journal.Unfinished || outcomes[2] != journal.Failed || len(r.Attempts) != 3 {
		t.Errorf("the attempts are %+v", r.Attempts)
	}
	// The end of the first task may come after the failure.
	if counters := r.End.Job.Counters; counters["waits"] != 1 || outcomes[0] == journal.OK && counters["begun"] != 1 {
		t.Errorf("the first task is %s, and the counters are %v", outcomes[0], counters)
	}
}
