package state

import "fletch/internal/base/diag/outage"

// Incident is the typed form of an event that costs a job time. It passes through the journal to the advice. The state
// does not depend on it.
type Incident struct {
	Kind    IncidentKind `json:"kind"`
	Stage   int          `json:"stage,omitempty"`
	Worker  string       `json:"worker,omitempty"`
	Drained bool         `json:"drained,omitempty"` // the worker had notice before it was lost
	Store   string       `json:"store,omitempty"`
	Detail  string       `json:"detail,omitempty"` // for people
	Micros  int64        `json:"time,omitempty"`   // how long it has lasted
}

// IncidentKind says what has happened. It is empty for an event that is no incident.
type IncidentKind string

// The kinds, with the fields that each has.
const (
	WorkLost          IncidentKind = "work_lost"          // Worker, Drained
	LoopRolledBack    IncidentKind = "loop_rolled_back"   // the same, if a lost worker is the cause
	WorkerUnreachable IncidentKind = "worker_unreachable" // Worker, Detail
	WorkerNeeded      IncidentKind = "worker_needed"      // Stage
	StoreDown         IncidentKind = "store_down"         // Store, Detail
	StoreUp           IncidentKind = "store_up"           // Store, Micros
	AdmissionWait     IncidentKind = "admission_wait"     // Micros
	WorkerWait        IncidentKind = "worker_wait"        // Micros
	QuotaWait         IncidentKind = "quota_wait"         // Micros
	SlotWait          IncidentKind = "slot_wait"          // Micros
)

// OutageIncident returns the incident for the beginning or the end of an outage.
func OutageIncident(e outage.Event) Incident {
	if e.Answer != "" {
		return Incident{Kind: StoreDown, Store: e.Store, Detail: e.Answer}
	}
	return Incident{Kind: StoreUp, Store: e.Store, Micros: e.Lasted.Microseconds()}
}
