package state

import (
	"fmt"
	"slices"
	"testing"
)

// driveTwoPasses reads small partitions twice: for a total, and then with that total for a sink, of which one task may write only 128 parts.
func driveTwoPasses(t *testing.T, partitions int) *driver {
	t.Helper()
	g, splits := parseGraph(t, fmt.Sprintf("read 1\nshuffle %d 0\nshuffle 1 1\nmap 1\nwrite 3", partitions))
	g.Nodes[3].Sides = []int{2}
	d := drive(t, g, splits)
	d.finish(0)
	return d
}

// TestPassesHaveTheSameTasks quarantines a record in the last task of the second pass. The first pass must read it again without that record.
func TestPassesHaveTheSameTasks(t *testing.T) {
	d := driveTwoPasses(t, 200)
	d.finish(1)
	d.commit(2, 0)
	_, err := d.machine.Apply(d.commitOf(2, 1, "bad"))
	j := d.job()
	if first := j.Stages[1]; j.Status != Running || first.Task(1).Committed || first.Task(1).Lo != 128 || len(j.QuarantinedRecords(1, 1)) != 1 {
		t.Errorf("the job is %s after %v, and its first pass has %d tasks", j.Status, err, first.Len())
	}
}

func TestTasksWithFailuresAreLimited(t *testing.T) {
	g, splits := parseGraph(t, "read 2\nwrite 0")
	d := drive(t, g, splits)
	c := d.commitOf(0, 0, "bad")
	for earlier, want := range map[int]Status{maxQuarantined - 1: Running, maxQuarantined: Failed} {
		j := *d.job()
		j.Quarantined = slices.Repeat([]*Quarantined{{}}, earlier)
		if got := j.quarantine(&c).Status; got != want {
			t.Errorf("after %d tasks with failures, the job is %s", earlier, got)
		}
	}
}
