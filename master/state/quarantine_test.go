package state

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"fletch/internal/plan"
)

// driveTwoPasses reads small partitions twice: for a total, and then with that total for a sink, of which one task may write only 128 parts.
func driveTwoPasses(t *testing.T, partitions int, legacy bool) *driver {
	t.Helper()
	g, splits := parseGraph(t, fmt.Sprintf("read 1\nshuffle %d 0\nshuffle 1 1\nmap 1\nwrite 3", partitions))
	g.Nodes[3].Sides = []int{2}
	d := driveAs(t, g, splits, legacy)
	d.finish(0)
	return d
}

// TestPassesHaveTheSameTasks quarantines a record in the last task of the second pass. The first pass must read it again without that record.
func TestPassesHaveTheSameTasks(t *testing.T) {
	for _, legacy := range []bool{false, true} {
		d := driveTwoPasses(t, 200, legacy)
		d.finish(1)
		d.commit(2, 0)
		_, err := d.machine.Apply(d.commitOf(2, 1, "bad"))
		j := d.job()
		if first := j.Stages[1]; j.Status != Running || first.Task(1).Committed || first.Task(1).Lo != 128 || len(j.QuarantinedRecords(1, 1)) != 1 {
			t.Errorf("legacy %t: the job is %s after %v, and its first pass has %d tasks", legacy, j.Status, err, first.Len())
		}
	}
}

// TestPassesOfAnEarlierLeader has the one task that a leader of version 1.8 gives to the first pass. Masters of that version crash if task 1
// of the second pass quarantines a record. They take task 64 for task 0, and the job goes on.
func TestPassesOfAnEarlierLeader(t *testing.T) {
	for last, want := range map[int]Status{1: Failed, 64: Running} {
		partitions := 128 * (last + 1)
		d := driveTwoPasses(t, partitions, true)
		d.apply(Plan{Job: "a", Tasks: []plan.Task{{Stage: 1, Hi: partitions}}})
		d.finish(1)
		for task := range last {
			d.commit(2, task)
		}
		d.machine.Apply(d.commitOf(2, last, "bad"))
		if j := d.job(); j.Status != want || want == Failed && !strings.Contains(j.Failure.Message, "run the job again") {
			t.Errorf("task %d: the job is %s: %v", last, j.Status, j.Err())
		}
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
