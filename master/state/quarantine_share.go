package state

import (
	"fmt"
	"strings"

	"fletch/fault"
	"fletch/internal/base/plan"
)

// checkShare fails the job if a stage is complete, and more than Settings.MaxFailedShare of its root is quarantined. Before that, the number
// of records is unknown, and an estimate would let the order of the commits decide. Each root is judged by itself, because a small input, or
// the few results of an aggregation, could vanish within the share of a large input.
func (j *Job) checkShare(c *Commit) *Job {
	s := j.Stages[c.Attempt.Stage]
	if j.Settings.MaxFailedShare == 0 || j.Status.Ended() || !s.Complete() || j.FailedRecords(s.ID) == 0 || s.Seals {
		return j
	}
	var failed, records int64
	var lost plan.Lost
	var examples []string
	for _, q := range j.Quarantined {
		if pass := j.Stages[q.Stage]; pass.Root == s.Root && !pass.Seals {
			failed, records = failed+q.Part.Rows-q.Lost.Files, max(records, pass.Metrics.Records)
			if lost.Add(q.Lost); q.First != "" {
				examples = append(examples, q.First)
			}
		}
	}
	share, what := ratio(failed, records), fmt.Sprintf("%d of %d records", failed, records)
	if lost.Files+lost.FileParts > 0 {
		// A file that was cut off early has few bytes, but stands for as many records as the others.
		files, bytes := sizeOf(j.splits[s.Root])
		share += max(ratio(lost.Files, files), ratio(lost.FileBytes, bytes))
		what = fmt.Sprintf("%d of %d files, %d of %d bytes, and %d of the other %d records", lost.Files, files, lost.FileBytes, bytes, failed, records)
	}
	if share = min(share, 1); share <= j.Settings.MaxFailedShare {
		return j
	}
	message := fmt.Sprintf("too many records fail: stage %d would lose %.4g%% of its input (%s), and may lose %.4g%% (--max-failed-records). Among them are\n%s",
		s.ID, 100*share, what, 100*j.Settings.MaxFailedShare, strings.Join(examples, "\n"))
	return j.failAt(c, fault.User, message)
}

func ratio(part, all int64) float64 { return float64(part) / float64(max(all, 1)) }

// sizeOf returns the number and the stored size of a source's files.
func sizeOf(splits []plan.Split) (files, bytes int64) {
	for i := range splits {
		for _, f := range splits[i].Files {
			if f.Offset == 0 {
				files, bytes = files+1, plan.AddCapped(bytes, f.Size)
			}
		}
	}
	return files, bytes
}
