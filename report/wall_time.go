package report

// TimePart is a part of a job's wall time. The parts don't overlap, and add up to all of it.
//
// The clock starts when the job is accepted: after the build and upload, and usually after the listing. Kind is one of:
//   - admission: waiting for other jobs to free the workers' memory.
//   - workers: waiting for any worker, or for one with the required labels and memory.
//   - quota, slots: waiting at the user's limit of slots, or for a free slot.
//   - start: listing inputs and preparing outputs.
//   - executors: fetching the job, starting its process, and running init and Job.
//   - tasks: running tasks, including opening resources such as models.
//   - lost, failures, store: as in [Advice].
//   - between: planning stages and dispatching tasks.
//   - publish: committing outputs.
//   - waiting: a wait that is still going on.
//   - unknown: gaps in the journal, or a wait that ended in cancellation.
type TimePart struct {
	Kind    string  `json:"kind"`
	Text    string  `json:"text"`
	Seconds float64 `json:"seconds"`
}
