package render

import "fletch/report"

// RunTitle names the job's run for people, as in "monday (redo)". It is empty if the run has no name.
func RunTitle(j *report.Job) string {
	if j.Repair == "" {
		return j.RunID
	}
	return j.RunID + " (" + j.Repair + ")"
}

// bytesRead returns what the stages have read from files, in the attempts that have won or are running.
func bytesRead(j *report.Job) (n int64) {
	for i := range j.Stages {
		if s := &j.Stages[i]; s.ExpectedBytes > 0 {
			n += s.Metrics.BytesIn
		}
	}
	return n
}

func hasStarted(s *report.Stage) bool { return s.Attempts > 0 || s.Running > 0 || s.Completed > 0 }

func hasEnded(s *report.Stage) bool { return s.Tasks > 0 && s.Completed >= s.Tasks }

// doneShare returns the finished share of a stage. It is 1 only if the stage has ended. Without Progress, the number of
// finished tasks counts if it is ahead of the bytes read, or if their total is unknown.
func doneShare(s *report.Stage) float64 {
	if hasEnded(s) {
		return 1
	}
	if makesCalls(s) {
		return min(float64(answered(s))/max(requests(s), 1), 0.99)
	}
	if s.Progress > 0 {
		return min(s.Progress, 0.99)
	}
	var share float64
	if s.Tasks > 0 {
		share = float64(s.Completed) / float64(s.Tasks)
	}
	if s.ExpectedBytes > 0 {
		share = max(share, float64(s.Metrics.BytesIn)/float64(s.ExpectedBytes))
	}
	return min(share, 0.99)
}
