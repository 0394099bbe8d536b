package steps

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"fletch/fault"
	"fletch/internal/base/files/publish"
	"fletch/internal/driver/commit/runs"
	"fletch/report"
)

// leftover is something that holds up a job, and belongs to no run that it knows.
type leftover struct {
	what   string
	remove func() error
}

// abandonUnknown is Abandon without a name.
func (j *Job) abandonUnknown(ctx context.Context, confirm func(string) bool) (result report.Abandoned, _ error) {
	result.Outputs = []report.AbandonedOutput{}
	found, known, err := j.findLeftovers(ctx)
	if err != nil {
		return result, err
	}
	var names []string
	if len(found) == 0 {
		for _, r := range known {
			names = append(names, r.ID())
		}
		if len(names) > 0 {
			return result, fault.Permanentf("name the run to abandon (--id), one of: %s", strings.Join(names, ", "))
		}
		result.Notes = []string{"there is nothing to abandon"}
		return result, nil
	}
	for _, l := range found {
		names = append(names, l.what)
	}
	const question = "No run of this job accounts for %s. If that belongs to another job, it fails or loses its staged " +
		"rows. Remove it?"
	if !confirm(fmt.Sprintf(question, strings.Join(names, ", and "))) {
		return result, errDeclined
	}
	for _, l := range found {
		if err := l.remove(); err != nil {
			return result, fmt.Errorf("remove %s: %w", l.what, err)
		}
		result.Notes = append(result.Notes, "removed "+l.what)
	}
	result.Notes = append(result.Notes, "fletch runs list shows whether an output lacks a run")
	return result, nil
}

// findLeftovers also returns the runs of the record. It reads that last, so that it knows each reservation of a try.
func (j *Job) findLeftovers(ctx context.Context) (found []leftover, known []*runs.Run, err error) {
	if reset, err := runs.DamagedTimes(ctx, j.Graph); err != nil {
		return nil, nil, err
	} else if reset != nil {
		found = append(found, leftover{"the unreadable times of the job's runs", reset})
	}
	reserved := map[int][]string{}
	for _, n := range j.Graph.Sinks() {
		if n.WritesFiles() && n.Lasts() {
			if reserved[n.ID], err = publish.Reservations(ctx, *n.Sink); err != nil {
				return nil, nil, named(n, err)
			}
		}
	}
	snapshot, err := j.reader("any").readRecord(ctx) // a job with a name has one wherever any has
	snapshot = cmp.Or(snapshot, &runs.Snapshot{})
	if errors.Is(err, runs.ErrDamaged) {
		reset := func() error { return snapshot.Reset(ctx) }
		found = append(found, leftover{"the unreadable record of the job's runs", reset})
	} else if err != nil {
		return nil, nil, err
	}
	for _, n := range j.Graph.Sinks() {
		for _, id := range reserved[n.ID] {
			if !snapshot.HasStaged(id) {
				what := fmt.Sprintf("what job %s has staged for %s", id, n.Sink.Path)
				found = append(found, leftover{what, func() error { return publish.Revoke(id, *n.Sink) }})
			}
		}
	}
	return found, snapshot.Runs, nil
}
