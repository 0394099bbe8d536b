package local

import (
	"testing"

	"fletch/internal/base/plan"
	"fletch/internal/base/sys/flock/flocktest"
)

func TestCheckpointsUnlockDuringFork(t *testing.T) {
	dir := t.TempDir()
	p := &prepared{graph: &plan.Graph{Checkpoints: &plan.Checkpoints{Dir: dir}}}
	for range 2 {
		unlock, err := p.lockCheckpoints()
		if err != nil {
			t.Fatal(err)
		}
		flocktest.Inherit(t, dir)
		unlock()
	}
}
