package report

// Advice names something that has made a job slow, and says what to do about it.
//
// Kind is one of:
//   - lost: tasks or the rounds of a loop were repeated, usually after losing a worker.
//   - failures: attempts failed and were retried.
//   - store: a store didn't answer, or returned errors.
//   - slots: the job waited for admission, a suitable worker, its user's limit or free slots.
//   - start, executors, between, publish: that [TimePart] took at least 2 s and a tenth of the total.
//   - key, skew, file: one task had a frequent key, much more input, or an unsplittable file.
//   - task, worker: a task or a worker was slow.
//   - tasks, memory: the job had too few tasks for the cores, or too little memory.
//   - functions: a stage was slow for its input. The text names the operators that took the time.
//   - fold: an aggregate could replace a GroupByKey.
//   - join: an inner join made many rows that the next joins dropped.
//   - parts: a small output has many files.
//   - limit, retries, concurrency: the bottleneck of a stage's calls.
//
// Delays may overlap. If two of eight running attempts repeat lost work for 20 s, the delay is 5 s. Advice for a large
// running job may be 30 s old. It covers the first 500,000 attempts, and under fletch run at most 100 attempts per MB
// of memory.
type Advice struct {
	Kind    string  `json:"kind"`
	Text    string  `json:"text"`
	Stage   int     `json:"stage"`   // or WholeJob
	Seconds float64 `json:"seconds"` // an estimate of the delay; zero if there is none
}

// WholeJob is the stage of advice that is about no stage in particular.
const WholeJob = -1
