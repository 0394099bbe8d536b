package master

import (
	"encoding/json"
	"time"

	"fletch/internal/base/plan"
	"fletch/internal/cluster/api"
	"fletch/internal/driver/control/view"
	"fletch/internal/driver/render"
	"fletch/master/state"
	"fletch/report"
)

// The JSON responses of the API. The --json output of commands uses the same names: test/cluster compares them.
type (
	// jobResponse is a job.
	jobResponse struct {
		report.Job
		User      string           `json:"user"`
		Submitted time.Time        `json:"submitted"`
		Progress  float64          `json:"progress"` // the finished share
		Holdings  *report.Holdings `json:"holdings,omitempty"`
	}
	// attemptResponse is a running attempt.
	attemptResponse struct {
		Name   string          `json:"attempt"`
		Stage  int             `json:"stage"`
		Task   int             `json:"task"`
		Worker string          `json:"worker"`
		Start  int64           `json:"start"` // in microseconds after the submission
		Rows   int64           `json:"rows"`
		Bytes  int64           `json:"bytes"`
		Calls  plan.CallCounts `json:"calls,omitzero"`
	}
	// logResponse is a line that a job has logged.
	logResponse struct {
		Worker  string          `json:"worker"`
		Attempt string          `json:"attempt"`
		Time    time.Time       `json:"time"`
		Level   string          `json:"level"`
		Text    string          `json:"text"`
		Message string          `json:"message,omitempty"`
		Attrs   json.RawMessage `json:"attrs,omitempty"`
	}
	clusterResponse struct {
		Cluster   string           `json:"cluster"`
		Version   string           `json:"version"`
		Leader    string           `json:"leader"`
		Masters   []masterResponse `json:"masters"`
		Workers   []workerResponse `json:"workers"`
		Users     []report.User    `json:"users"`
		Decisions []decision       `json:"decisions"` // the latest last
	}
	masterResponse struct {
		ID        string `json:"id"`
		Address   string `json:"address"`
		PID       int64  `json:"pid"`
		Leader    bool   `json:"leader"`
		Reachable bool   `json:"reachable"`
	}
	workerResponse struct {
		ID            string   `json:"id"`
		Address       string   `json:"address"`
		PID           int64    `json:"pid"`
		Epoch         uint64   `json:"epoch"`
		Slots         int32    `json:"slots"`
		Running       int32    `json:"running"`
		MemoryBytes   int64    `json:"memory_bytes"`
		Version       string   `json:"version"`
		HeardSeconds  float64  `json:"heard_seconds"`
		State         string   `json:"state"`
		Build         string   `json:"build"`
		Reason        string   `json:"reason,omitempty"`
		Confined      bool     `json:"confined"`
		Unconfined    string   `json:"unconfined,omitempty"`
		Landlock      uint32   `json:"landlock,omitempty"`
		Limited       bool     `json:"limited"`
		ResidentBytes int64    `json:"resident_bytes"`
		DiskBytes     int64    `json:"disk_bytes"`
		DiskFreeBytes int64    `json:"disk_free_bytes"`
		Labels        []string `json:"labels,omitempty"`
		Dedicated     bool     `json:"dedicated,omitempty"`

		UnconfinedSecrets bool `json:"unconfined_secrets,omitempty"`
	}
)

// maxRunning is how many running attempts are listed.
const maxRunning = 2000

// jobResponseOf describes a job with its running attempts, and what it waits for.
func jobResponseOf(s *state.Job, running []view.Attempt, waits string) jobResponse {
	j := view.Job(s, running, time.Now())
	j.Waits = waits
	return jobResponse{Job: render.WithLists(j), User: s.User, Submitted: s.Submitted, Progress: view.Done(&j)}
}

func clusterOf(m *api.StatusReply, decisions []decision) clusterResponse {
	out := clusterResponse{
		Cluster: m.GetCluster(), Version: m.GetVersion(), Leader: m.GetLeader(), Masters: []masterResponse{}, Workers: []workerResponse{}, Decisions: decisions,
		Users: append([]report.User{}, api.Each(m.GetUsers(), (*api.User).Report)...),
	}
	for _, x := range m.GetMasters() {
		out.Masters = append(out.Masters, masterResponse{x.GetId(), x.GetAddress(), x.GetPid(), x.GetLeader(), x.GetReachable()})
	}
	for _, w := range m.GetWorkers() {
		out.Workers = append(out.Workers, workerResponse{
			w.GetId(), w.GetAddress(), w.GetPid(), w.GetEpoch(), w.GetSlots(), w.GetRunning(), w.GetMemoryBytes(), w.GetVersion(), w.GetHeardSeconds(), w.GetState(),
			w.GetBuild(), w.GetReason(), w.GetConfined(), w.GetUnconfined(), w.GetLandlock(), w.GetLimited(), w.GetResidentBytes(),
			w.GetDiskBytes(), w.GetDiskFreeBytes(), w.GetLabels(), w.GetDedicated(), w.GetUnconfinedSecrets(),
		})
	}
	return out
}
