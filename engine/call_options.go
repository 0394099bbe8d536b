package engine

import (
	"cmp"
	"math"
	"regexp"
	"time"

	"fletch/engine/internal/operator/call"
	"fletch/internal/base/plan"
)

// CallOptions says how a Call makes its calls for requests of type T. A zero field takes its default.
type CallOptions[T any] struct {
	// Concurrency is the most calls that the whole job has under way, up to 100,000. A call that waits for a rate limit counts. Default: 16.
	Concurrency int
	// Limits are the rate limits that each call obeys, at most 8.
	Limits []RateLimit[T]

	// Timeout ends the context of each attempt at a call. Default: one minute.
	Timeout time.Duration
	// Attempts is how often a call is made before it fails for good. The pauses begin at about 0.2 s and double, up to 30 s. Default: 6.
	Attempts int
	// MaxFailed is the share of the different requests that may fail for good, up to 1. If more do, the job fails, as
	// soon as that is clear. Unless it is 1, the job also fails if all requests without a saved result do and that
	// looks like an outage. Default: 0.5 if the failures reach an output, and otherwise none. A job that reads only
	// what is new allows none unless they do.
	//
	// Saved results count as successes. It looks like an outage if all errors are HTTP 401. Otherwise the job only
	// warns if there are fewer than five such requests, if any error is HTTP 404, 410 or 422, or if the service has
	// answered an earlier run over the same records.
	MaxFailed float64

	// Saved is a directory, or a prefix in an object store. Results are saved in Saved/Name/Version while the job runs,
	// and requests whose results are there are not made again. Default: nothing is saved.
	//
	// A task with new results writes a file at least every 0.75 s, and lists all files twice, or nine times in an S3
	// directory bucket. The calls of a damaged file are made again, with a warning. pyarrow and Polars can read the
	// files, but Polars refuses strings that are not UTF-8, so keep such results in a []byte.
	Saved string
	// MaxAge is how old a saved result may be at the job's time, Job.Submitted. The calls for older ones are made
	// again. Results are removed at twice that age. Default: no limit.
	//
	// Reuse does not renew a result. The idempotency key stays the same, so choose an age longer than the service
	// remembers keys.
	//
	// If jobs share the directory, removal follows the longest age, until that has been unused for twice as long. After
	// a run without MaxAge, nothing is removed for 100 days. To apply a shorter age at once, delete the files .keep-*
	// in the directory.
	MaxAge time.Duration
	// Name and Version identify the function, for saved results and for idempotency keys. Change Version when the same request should get a new
	// answer. Both consist of letters, digits and the signs ._- and begin with a letter or a digit. Saved requires a Name. Default Version: 1.
	Name, Version string

	// Tasks is how many tasks share the calls, and so the most workers that make them. It is at most Concurrency, and
	// at most 1024. Each task buffers a few megabytes, so lower it for large results in little memory. Default: 16.
	Tasks int
}

// RateLimit limits how many calls begin in a period, in the whole cluster. They are spread evenly over the period. They
// stay up to 2.5% below the rate, so that a service does not refuse those that were delayed on the way. Retries count.
// A call that waits holds no core or slot.
type RateLimit[T any] struct {
	// Name identifies the limit. All operators of all jobs that use the name share it.
	Name string
	// Rate is the most calls in any period of length Per, or the most weight besides that of one call. Zero sets no rate: the calls then
	// share only the pauses of RetryAfter.
	Rate float64
	// Per is at most a day. Default: one second.
	Per time.Duration
	// Weight, if set, returns how much of Rate a request uses, such as its tokens. It is called concurrently.
	Weight func(request T) int
	// Key, if set, gives each of its results a separate limit, such as one for each host. It is called concurrently.
	// Paused calls then don't count towards Concurrency, and only a few waiting calls of each key do. So a slow key
	// delays the others only when its waiting calls fill the memory, at 9 KB each.
	Key func(request T) string
}

// untyped returns the options without the limits.
func (o *CallOptions[T]) untyped() CallOptions[struct{}] {
	return CallOptions[struct{}]{
		Concurrency: o.Concurrency, Timeout: o.Timeout, Attempts: o.Attempts, MaxFailed: o.MaxFailed, Saved: o.Saved, Name: o.Name, Version: o.Version,
		MaxAge: o.MaxAge, Tasks: o.Tasks,
	}
}

const (
	maxLimits    = 8
	maxCallBatch = 100_000
)

func (o *CallOptions[T]) setDefaults() {
	o.Concurrency = cmp.Or(o.Concurrency, 16)
	o.Timeout = cmp.Or(o.Timeout, time.Minute)
	o.Attempts = cmp.Or(o.Attempts, 6)
	o.Version = cmp.Or(o.Version, "1")
	o.Tasks = min(cmp.Or(o.Tasks, 16), o.Concurrency)
}

// check records the mistakes of the options and of the limits of c as those of the operator d.
func (o *CallOptions[T]) check(d dataset, c *call.Operator) {
	d.require(o.Concurrency >= 1 && o.Concurrency <= plan.MaxConcurrency, "Concurrency is %d: use 1 to %d", o.Concurrency, plan.MaxConcurrency)
	d.require(o.Concurrency < 1 || o.Tasks >= 1 && o.Tasks <= plan.MaxCallTasks, "Tasks is %d: use 1 to %d", o.Tasks, plan.MaxCallTasks)
	d.require(c.Batch >= 1 && c.Batch <= maxCallBatch, "a batch has %d requests: use 1 to %d", c.Batch, maxCallBatch)
	d.require(o.Timeout >= time.Millisecond, "Timeout is %v: give a duration, such as 30*time.Second", o.Timeout)
	d.require(o.Attempts >= 1, "Attempts is %d: use 1 or more", o.Attempts)
	d.require(o.MaxFailed >= 0 && o.MaxFailed <= 1, "MaxFailed is %v: it is a share of the requests, from 0 to 1", o.MaxFailed)
	d.require(o.Saved == "" || o.Name != "", "saved results need a Name, under which later jobs find them")
	d.require(o.MaxAge == 0 || o.MaxAge >= time.Millisecond, "MaxAge is %v: give a duration, such as 30*24*time.Hour", o.MaxAge)
	d.require(o.Saved != plan.Stdio, "results can't be saved to standard output: name a directory")
	label := regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,99}$`)
	for _, text := range []string{o.Name, o.Version} {
		d.require(text == "" || label.MatchString(text),
			"%.200q can't be a Name or a Version: use up to 100 letters, digits and the signs ._- and begin with a letter or a digit", text)
	}
	d.job.claimCallName(d, o.Name, o.Version)

	d.require(len(c.Limits) <= maxLimits, "there are %d rate limits: use at most %d", len(c.Limits), maxLimits)
	names := map[string]bool{}
	for _, l := range c.Limits {
		d.require(l.Name != "", "a rate limit needs a Name, by which jobs share it")
		d.require(l.Name == "" || !names[l.Name], "two rate limits have the name %q: give each its own", l.Name)
		d.require(l.Rate >= 0 && !math.IsInf(l.Rate, 0), "the rate limit %q has the Rate %v: use a positive number", l.Name, l.Rate)
		d.require(l.Per >= time.Millisecond && l.Per <= 24*time.Hour, "the rate limit %q has the period %v: use a millisecond to a day, such as time.Minute", l.Name, l.Per)
		d.require(l.Key == nil || c.Batch == 1, "the rate limit %q has a Key, but the requests of a batch have different keys: use Call", l.Name)
		names[l.Name] = true
	}
}

// claimCallName refuses a name that another line of the job has given to its calls. Two functions would get each other's results.
func (j *Job) claimCallName(d dataset, name, version string) {
	if name == "" {
		return
	}
	if j.callSites == nil {
		j.callSites = map[[2]string]string{}
	}
	id := [2]string{name, version}
	j.callSites[id] = cmp.Or(j.callSites[id], d.op().Site)
	d.require(j.callSites[id] == d.op().Site, "the calls at %s have the Name %q too, so the two would get each other's results: "+
		"choose another name, or make both calls in one line of a shared function", j.callSites[id], name)
}
