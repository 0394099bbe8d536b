package local

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"fletch/internal/base/auth/mask"
	"fletch/internal/base/files/provider"
	"fletch/internal/driver/control/view"
	"fletch/master/state"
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

func (l *loop) show() {
	if l.onProgress != nil {
		j := l.view()
		j.Events = slices.DeleteFunc(j.Events, func(e report.Event) bool { return l.logged[e.Text] })
		l.onProgress(j)
	}
}

// summary is the view of a job that has ended.
func (l *loop) summary() report.Job {
	out := l.view()
	out.Advice, out.WallTime = l.history.Advise(nil)
	if bill := provider.Bill(); len(bill) > 0 && out.Counters != nil { // the requests that published the outputs
		out.Counters = maps.Clone(out.Counters)
		for name, n := range bill {
			out.Counters[name] += n
		}
	}
	return out
}

// withError puts a job's error into its report.
func withError(out report.Job, err error) (report.Job, error) {
	if err == nil {
		return out, nil
	}
	if out.State == report.Succeeded {
		err = fmt.Errorf("the job's outputs are published, but: %w", err)
	}
	out.Error = mask.Own().Text(err.Error())
	return out, err
}

// withWarnings puts the warnings that were already shown into a report.
func withWarnings(out report.Job, config Config) report.Job {
	warnings := slices.Clone(*config.warned)
	warnings.Add(out.Warnings...)
	out.Warnings = warnings
	return out
}
