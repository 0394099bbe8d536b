package advice

import (
	"fletch/internal/base/plan"
	"fletch/internal/base/text/units"
	"fletch/report"
)

// calls says what keeps stages from making their calls faster: a rate limit, errors, or else their concurrency.
func (a *analysis) calls() (list []*report.Advice) {
	for _, f := range a.stages {
		concurrency := int64(f.root.Concurrency)
		if concurrency <= 0 {
			continue
		}
		c, elapsed := a.callsOf(f)
		if elapsed < max(2*matters*a.total, 4*noise) {
			continue
		}
		started, waited := float64(max(c.Started, 1)), float64(c.LimitWaitNanos)/1e3
		limited := waited > matters*elapsed*min(float64(concurrency), started)
		retries := float64(c.Retried) > matters*started
		switch {
		case limited && c.Retried > 0: // each pause ends in a retry, and the counts don't tell pauses from limits
			list = append(list, say("limit", f.ID, 0, "The calls of stage %d wait %s on average, for pauses that the service asked for or for a rate limit. "+
				"More concurrency or more workers will not help. If the job's log shows pauses, the service refuses calls, and a higher limit will not help either. "+
				"Otherwise raise the limit if the service allows it.", f.ID, duration(waited/started)))
		case limited:
			list = append(list, say("limit", f.ID, 0, "A rate limit bounds the calls of stage %d to %s: a call waits %s on average for a limit, or for a pause "+
				"that the service asked for. More concurrency or more workers will not help. Raise the limit if the service allows it, or run fewer jobs that share it.",
				f.ID, callRate(c, elapsed), duration(waited/started)))
		}
		if retries {
			list = append(list, say("retries", f.ID, 0, "%s of the calls of stage %d are retries after an error, and each waits before it starts. If the service "+
				"is overloaded, set a lower rate limit or concurrency. If calls time out, give them more time. "+
				"If the same requests always fail, mark their errors with engine.Final.", percent(float64(c.Retried)/started), f.ID))
		}
		if !limited && !retries && c.Started > 2*concurrency {
			list = append(list, say("concurrency", f.ID, 0, "Stage %d makes at most %s at a time, which answer %s and hardly wait for a rate limit. If the service "+
				"can take more and the cores are not busy, raise the concurrency of %s.", f.ID, units.Plural(concurrency, "call"), callRate(c, elapsed), named(&f.root)))
		}
	}
	return list
}

// callsOf returns the calls of a stage, and for how long it has made them. Only the leader knows those of running attempts.
func (a *analysis) callsOf(f *figures) (calls plan.CallCounts, elapsed float64) {
	if a.end == nil && a.job != nil {
		for i := range a.job.Stages {
			if s := &a.job.Stages[i]; s.ID == f.ID {
				return s.Metrics.Calls, s.Seconds * 1e6
			}
		}
	}
	return f.calls, f.elapsed
}

func callRate(c plan.CallCounts, elapsed float64) string {
	rate := float64(c.Done+c.Failed) / elapsed * 1e6
	if rate > 0 && rate < 10 {
		return units.Count(int64(60*rate+0.5)) + "/min"
	}
	return units.Count(int64(rate+0.5)) + "/s"
}
