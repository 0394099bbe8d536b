package view

import (
	"cmp"

	"fletch/master/state"
)

// maxWeighedTasks is the size of a stage up to which its tasks count by their bytes. In a larger one they count equally, because a view must
// be cheap.
const maxWeighedTasks = 1000

// progress returns report.Stage.Progress.
func progress(j *state.Job, s *state.Stage, running []Attempt) float64 {
	if j.Status.Ended() || s.InputBytes == 0 || s.Len() == 0 || s.Complete() {
		return 0
	}
	shares := map[int]float64{} // by task, of its furthest attempt
	for _, a := range running {
		if a.Stage == s.ID && a.Task < s.Len() && !s.Task(a.Task).Committed {
			shares[a.Task] = max(shares[a.Task], min(float64(cmp.Or(a.FileBytes, a.Bytes))/inputBytes(s.Task(a.Task)), 1))
		}
	}
	var done, total float64
	if s.Len() > maxWeighedTasks {
		for _, share := range shares {
			done += share
		}
		return (float64(s.Committed) + done) / float64(s.Len())
	}
	for t := range s.Tasks() {
		bytes, share := inputBytes(t), shares[t.Index]
		if t.Committed {
			share = 1
		}
		done, total = done+share*bytes, total+bytes
	}
	return done / total
}

// inputBytes returns the size of a task's files, but at least 1.
func inputBytes(t *state.Task) float64 {
	if t.Split == nil {
		return 1
	}
	return float64(max(t.Split.Length(), 1))
}
