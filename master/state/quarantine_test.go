package state

import (
	"strings"
	"testing"

	"fletch/internal/plan"
)

// twoPasses reads 200 small partitions twice: for a total, and then with that total for a sink, of which one task may write only 128 parts.
const twoPasses = "read 1\nshuffle 200 0\nshuffle 1 1\nmap 1\nwrite 3"

func driveTwoPasses(t *testing.T, legacy bool) *driver {
	t.Helper()
	g, splits := parseGraph(t, twoPasses)
	g.Nodes[3].Sides = []int{2}
	d := driveAs(t, g, splits, legacy)
	d.finish(0)
	return d
}

// TestPassesHaveTheSameTasks quarantines a record in the last task of the second pass. The first pass must read it again without that record.
func TestPassesHaveTheSameTasks(t *testing.T) {
	for _, legacy := range []bool{false, true} {
		d := driveTwoPasses(t, legacy)
		d.finish(1)
		d.commit(2, 0)
		_, err := d.machine.Apply(d.commitOf(2, 1, "bad"))
		j := d.job()
		if first := j.Stages[1]; j.Status != Running || first.Task(1).Committed || first.Task(1).Lo != 128 || len(j.QuarantinedRecords(1, 1)) != 1 {
			t.Errorf("legacy %t: the job is %s after %v, and its first pass has %d tasks", legacy, j.Status, err, first.Len())
		}
	}
}

// TestPassesOfAnEarlierLeader has the one task that a leader of version 1.8 gives to the first pass.
func TestPassesOfAnEarlierLeader(t *testing.T) {
	d := driveTwoPasses(t, true)
	d.apply(Plan{Job: "a", Tasks: []plan.Task{{Stage: 1, Hi: 200}}})
	d.finish(1)
	d.commit(2, 0)
	d.machine.Apply(d.commitOf(2, 1, "bad"))
	if j := d.job(); j.Status != Failed || !strings.Contains(j.Failure.Message, "run the job again") {
		t.Errorf("the job is %s: %v", j.Status, j.Err())
	}
}
