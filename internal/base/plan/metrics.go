package plan

import "time"

// Metrics counts what an attempt did.
type Metrics struct {
	RowsIn       int64 `json:"rows_in"`
	BytesIn      int64 `json:"bytes_in"`
	RowsOut      int64 `json:"rows_out"`
	BytesOut     int64 `json:"bytes_out"`
	ShuffleBytes int64 `json:"shuffle_bytes"` // written to exchanges; included in BytesOut
	SpilledBytes int64 `json:"spilled_bytes"` // written to the temporary directory
	// Spills is how often memory was short: it counts runs that operators spilled and blocks that were written to a file.
	Spills         int64 `json:"spills"`
	SpillWaitNanos int64 `json:"spill_wait_nanos"` // how long attempts waited for the temporary directory
	GrantedBytes   int64 `json:"granted_bytes"`    // the memory that attempts were granted, added up
	PeakBytes      int64 `json:"peak_bytes"`       // the most memory that one attempt held at a time
	// Where the time of the attempts went. What is left of RunNanos, besides SpillWaitNanos, is the time of the operators.
	RunNanos    int64 `json:"run_nanos"`             // from the start order to the end
	WaitNanos   int64 `json:"wait_nanos"`            // until there was memory and a core
	PausedNanos int64 `json:"paused_nanos,omitzero"` // later waits for a core, for memory or for other tasks
	ReadNanos   int64 `json:"read_nanos"`            // reading the input into batches
	WriteNanos  int64 `json:"write_nanos"`           // writing batches to the outputs
	// Records is how many records the stage's root has yielded or rejected. It is zero unless the job's limit exceeds MaxInlineRecords.
	Records int64 `json:"-"`
	// Calls is zero unless the stage waits for a service.
	Calls CallCounts `json:"calls,omitzero"`
}

// Add adds the counts of o. Of the two peaks it keeps the greater.
func (m *Metrics) Add(o Metrics) {
	m.addTimes(&o, 1)
	m.PeakBytes = max(m.PeakBytes, o.PeakBytes)
}

// Sub subtracts the counts of o. The peak stays.
func (m *Metrics) Sub(o Metrics) { m.addTimes(&o, -1) }

func (m *Metrics) addTimes(o *Metrics, sign int64) {
	m.RowsIn += sign * o.RowsIn
	m.BytesIn += sign * o.BytesIn
	m.RowsOut += sign * o.RowsOut
	m.BytesOut += sign * o.BytesOut
	m.ShuffleBytes += sign * o.ShuffleBytes
	m.SpilledBytes += sign * o.SpilledBytes
	m.Spills += sign * o.Spills
	m.SpillWaitNanos += sign * o.SpillWaitNanos
	m.GrantedBytes += sign * o.GrantedBytes
	m.RunNanos += sign * o.RunNanos
	m.WaitNanos += sign * o.WaitNanos
	m.PausedNanos += sign * o.PausedNanos
	m.ReadNanos += sign * o.ReadNanos
	m.WriteNanos += sign * o.WriteNanos
	m.Records += sign * o.Records
	m.Calls.addTimes(o.Calls, sign)
}

// SlowCall is the mean time of a call from which a Map uses idle cores. Starting a coroutine takes a small part of it.
const SlowCall = 100 * time.Microsecond

// OperatorTime is an estimate of how long an operator has taken in one attempt, without the attempt's pauses. It includes
// the operator's functions, its reading and its writing.
type OperatorTime struct {
	Node  int
	Nanos int64
}
