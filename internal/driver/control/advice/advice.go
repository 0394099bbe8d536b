// Package advice divides a job's wall time, and says what has made the job slow, where its journal proves it, and what to do about it. A History
// reads the journal as it grows, and Advise judges it. The masters, one-file reports and package local all use it, so pages
// and terminals agree.
//
// The package is pure. Times are in microseconds after the job's submission, as in docs/format/journal.md.
package advice

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"fletch/internal/base/plan"
	"fletch/internal/base/text/units"
	"fletch/internal/driver/control/journal"
	"fletch/report"
)

const (
	// MinSeconds is how long a job must have taken to get any advice.
	MinSeconds = 1
	// matters is the share of the job's time from which something is worth a word.
	matters = 0.1
	// noise is by how much the times of equal tasks may differ, as processes start and share the cores.
	noise = 5e5
)

// Live is what only the leader knows of a job that has not ended.
type Live struct {
	Job     *report.Job
	Running []journal.Attempt // with their times and figures so far
}

// analysis is a history at one moment.
type analysis struct {
	*History
	job    *report.Job // nil if the journal has no end and the job is not live
	total  float64     // the job's time
	early  float64     // its part before the journal's times begin: package local submits a job after it has begun the outputs
	stages []*figures  // by ID

	executors map[string]*executor // by worker
}

// Advise returns the advice, the largest delay first, and the parts of the job's time. live may be nil.
func (h *History) Advise(live *Live) ([]report.Advice, []report.TimePart) {
	list := []report.Advice{}
	a := h.analyze(live)
	if a.total < MinSeconds*1e6 {
		return list, nil
	}
	outages := a.outages()
	stores, cost := a.stores(outages), a.costs(outages)
	found := slices.Concat(stores, a.delays(cost), a.calls(), a.stragglers(len(stores) > 0), a.slowFunctions(), a.dataFlow(), a.joinOrder())
	for _, advice := range found {
		if advice != nil {
			list = append(list, *advice)
		}
	}
	slices.SortStableFunc(list, func(x, y report.Advice) int { return cmp.Compare(y.Seconds, x.Seconds) })
	return list, cost.report()
}

func (h *History) analyze(live *Live) *analysis {
	a := &analysis{History: h, total: h.latest}
	running := map[int][]*attempt{}
	if h.end != nil {
		at := float64(max(h.end.At, 0))
		a.job, a.total = &h.end.Job, max(at, min(h.end.Job.Seconds*1e6, math.MaxInt64))
		a.early = a.total - at
	} else if live != nil {
		a.job, a.total = live.Job, max(a.total, live.Job.Seconds*1e6)
		for i := range live.Running {
			r := live.Running[i]
			if s := h.stage(r.Stage); s != nil {
				r.Outcome = journal.Unfinished
				running[r.Stage] = append(running[r.Stage], s.attemptOf(&r))
			}
		}
	}
	for _, s := range h.stages {
		a.stages = append(a.stages, figuresOf(s, running[s.ID], a.total))
	}
	a.executors = executorsOf(a.stages)
	return a
}

// computing returns the stages that make no calls. The time of the others says nothing about their input, their workers or the cores.
func (a *analysis) computing() []*figures {
	return slices.DeleteFunc(slices.Clone(a.stages), func(f *figures) bool { return f.root.Concurrency > 0 })
}

// say returns advice about something that has delayed the job by cost.
func say(kind string, stage int, cost float64, format string, args ...any) *report.Advice {
	return &report.Advice{Kind: kind, Stage: stage, Seconds: seconds(cost), Text: fmt.Sprintf(format, args...)}
}

func seconds(micros float64) float64 { return math.Round(max(micros, 0)/1e3) / 1e3 }

func duration(micros float64) string { return units.Duration(micros / 1e6) }

func percent(share float64) string {
	if share > 0 && share < 0.01 {
		return "<1%"
	}
	return fmt.Sprintf("%.0f%%", 100*share)
}

// named returns an operator with its place in the job's code.
func named(o *journal.Operator) string {
	return (&plan.Node{Op: o.Op, Library: o.Library, Site: o.Site}).String()
}
