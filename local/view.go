package local

import (
	"time"

	"fletch/master/state"
	"fletch/master/view"
	"fletch/report"
)

// view describes the job's current state, with the resources that this process and its programs have used for it.
func (l *loop) view() report.Job {
	job := l.job()
	if job == nil {
		return report.Job{ID: l.id, Name: l.graph.Job, State: report.State(state.Waiting.String())}
	}
	var running []view.Attempt
	for id, r := range l.running {
		running = append(running, view.Attempt{
			Stage: id.Stage, Task: id.Task, Rows: r.Progress.Rows.Load(), Bytes: r.Progress.Bytes.Load(), Calls: r.Progress.Calls.Load(),
			FileBytes: r.Progress.FileBytes.Load(),
		})
	}
	out := view.Job(job, running, time.Now())
	if l.temporary {
		out.Checkpoints = ""
	}
	out.Parallelism, out.Seconds = l.config.Parallelism, time.Since(l.started).Seconds()
	cpu, peakBytes := l.meter.Read()
	out.CPUSeconds, out.PeakMemoryBytes = cpu.Seconds(), peakBytes
	return out
}
