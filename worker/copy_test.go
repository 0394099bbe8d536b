package worker

import (
	"errors"
	"os"
	"testing"
)

// TestCopyIsHeldLikeAnOutput checks that a copy from another worker stays until the leader drops it, and that none is accepted for a job that
// has ended. A worker that overlooked a copy would leave the cluster or restart without it.
func TestCopyIsHeldLikeAnOutput(t *testing.T) {
	b := newBench(t, nil)
	s := b.master.session()
	var j *job
	receiveCopy := func(a *agent, attempt string) error {
		path := a.directory("copy")
		return errors.Join(os.WriteFile(path, []byte("blocks"), 0o600), a.keepCopy(j, attempt, path))
	}
	b.inLoop(func(a *agent) {
		var err error
		if j, err = a.holding("words"); err == nil {
			err = receiveCopy(a, "words_0")
		}
		if err != nil || a.empty() {
			t.Errorf("the worker holds no output: %v", err)
		}
		if a.drop([]string{"words_0"}); !a.empty() || len(j.outputs.files()) > 0 {
			t.Error("the copy is not dropped")
		}
	})
	s.endJob("words")
	b.until("the job has ended", func(*agent) bool { return j.ended })
	b.inLoop(func(a *agent) {
		if err := receiveCopy(a, "words_1"); !errors.Is(err, errEnded) {
			t.Errorf("a copy after the end of its job: %v", err)
		}
	})
}
