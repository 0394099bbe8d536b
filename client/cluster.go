package client

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"time"

	"fletch/fault"
	"fletch/internal/cluster/api"
)

// Status describes a cluster as one of its masters sees it. Only the leader knows workers and jobs.
type Status struct {
	Cluster string   `json:"cluster"`
	Version string   `json:"version"` // of that master
	Leader  string   `json:"leader"`  // address; empty if it is unknown
	Masters []Master `json:"masters"`
	Workers []Worker `json:"workers"`
	Jobs    []Job    `json:"jobs"`  // the latest ones, without stages
	Users   []User   `json:"users"` // those with a quota, an unfinished job or uploads
}

// Master is a master in a Status.
type Master struct {
	ID        string `json:"id"`
	Address   string `json:"address"`
	PID       int    `json:"pid"` // zero if it is unknown
	Leader    bool   `json:"leader"`
	Reachable bool   `json:"reachable"`
}

// Worker is a worker in a Status.
type Worker struct {
	ID           string  `json:"id"`
	Address      string  `json:"address"`
	PID          int     `json:"pid"`
	Epoch        uint64  `json:"epoch"`
	Slots        int     `json:"slots"`
	Running      int     `json:"running"` // attempts that fill a slot
	MemoryBytes  int64   `json:"memory_bytes"`
	Version      string  `json:"version"`
	HeardSeconds float64 `json:"heard_seconds"`    // since its last message
	State        string  `json:"state"`            // ready, gone, aside or leaving; see StateText
	Build        string  `json:"build"`            // workers with the same build open the same plugins; empty if it is unknown
	Reason       string  `json:"reason,omitempty"` // why other workers get its work
	// Confined says that the code of jobs can't reach what belongs to the worker or to other jobs. Otherwise Unconfined says why.
	Confined   bool   `json:"confined"`
	Unconfined string `json:"unconfined,omitempty"`
	// Landlock is the version of Landlock if that confines jobs. It is zero for namespaces, which hide more: see docs/guide/security.md.
	Landlock int  `json:"landlock,omitempty"`
	Limited  bool `json:"limited"` // the kernel limits the memory of jobs
	// ResidentBytes is the memory that the worker and its jobs use now. DiskBytes is the size of the file system for intermediate data, of which
	// DiskFreeBytes are free. They are zero if they are unknown.
	ResidentBytes int64 `json:"resident_bytes"`
	DiskBytes     int64 `json:"disk_bytes"`
	DiskFreeBytes int64 `json:"disk_free_bytes"`
	// Labels are what the worker offers to tasks. If it is Dedicated, it runs only tasks that ask for a label.
	Labels    Labels `json:"labels,omitempty"`
	Dedicated bool   `json:"dedicated,omitempty"`
	// UnconfinedSecrets says that the worker runs jobs with secrets even if it is not Confined.
	UnconfinedSecrets bool `json:"unconfined_secrets,omitempty"`
}

// Labels are sorted and separated by commas, such as "a100,gpu". They are not a slice, so that a Worker can be compared.
type Labels string

// MarshalJSON writes a list.
func (l Labels) MarshalJSON() ([]byte, error) {
	return json.Marshal(strings.FieldsFunc(string(l), func(r rune) bool { return r == ',' }))
}

// UnmarshalJSON reads a list.
func (l *Labels) UnmarshalJSON(data []byte) error {
	var list []string
	err := json.Unmarshal(data, &list)
	*l = Labels(strings.Join(list, ","))
	return err
}

// StateText returns the worker's state as people read it. A suspended worker gets no work; its State is "aside".
func (w *Worker) StateText() string {
	if w.State == "aside" {
		return "suspended"
	}
	return w.State
}

// Status describes the cluster. If the error is a NoLeaderError, Status may still return the answer of another master.
func (c *Client) Status(ctx context.Context) (s Status, err error) {
	err = c.call(ctx, func(ctx context.Context, master api.ClusterClient) error {
		reply, err := leaderStatus(ctx, master, &api.StatusRequest{})
		if err != nil {
			return err
		}
		s, err = statusOf(reply)
		return err
	})
	if noLeader, ok := errors.AsType[*NoLeaderError](err); ok {
		s = c.statusOfAny(ctx, noLeader.Tried)
	}
	return s, err
}

// Platforms returns the platforms of the connected workers, such as linux/arm64, sorted and without duplicates.
func (c *Client) Platforms(ctx context.Context) (platforms []string, err error) {
	err = c.call(ctx, func(ctx context.Context, master api.ClusterClient) error {
		reply, err := leaderStatus(ctx, master, &api.StatusRequest{Masters: true, Platforms: true})
		platforms = reply.GetPlatforms()
		return err
	})
	return platforms, err
}

// leaderStatus accepts only the leader's answer. Any master answers, but only the leader knows the workers, the jobs and the current members.
func leaderStatus(ctx context.Context, master api.ClusterClient, r *api.StatusRequest) (*api.StatusReply, error) {
	reply, err := master.Status(ctx, r)
	if err == nil && !reply.GetLeads() {
		return nil, &api.NotLeader{}
	}
	return reply, err
}

// statusOfAny returns the first answer of any master, or an empty Status if none answers.
func (c *Client) statusOfAny(ctx context.Context, masters []string) (s Status) {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	replies := make(chan *api.StatusReply)
	for _, address := range masters {
		go func() {
			reply, _ := c.status(ctx, address, &api.StatusRequest{}) //nolint:errcheck // the reply is nil then
			replies <- reply
		}()
	}
	for range masters {
		reply := <-replies
		if reply == nil || s.Cluster != "" {
			continue
		}
		if of, err := statusOf(reply); err == nil {
			s = of
			cancel()
		}
	}
	return s
}

// AddMaster adds the master at an address to the cluster. That master must be running.
func (c *Client) AddMaster(ctx context.Context, id, address, user string) (Status, error) {
	reply, err := unary(ctx, c, api.ClusterClient.AddMaster, &api.AddMasterRequest{Id: id, Address: address, User: api.Text(user)})
	if err != nil {
		return Status{}, err
	}
	return statusOf(reply)
}

// RemoveMaster removes a master from the cluster.
func (c *Client) RemoveMaster(ctx context.Context, id, user string) (Status, error) {
	var reply *api.StatusReply
	wasMember := false
	err := c.call(ctx, func(ctx context.Context, master api.ClusterClient) error {
		before, err := leaderStatus(ctx, master, &api.StatusRequest{Masters: true})
		if err != nil {
			return err
		}
		isMember := slices.ContainsFunc(before.GetMasters(), func(m *api.Master) bool { return m.GetId() == id })
		wasMember = wasMember || isMember
		reply, err = master.RemoveMaster(ctx, &api.RemoveMasterRequest{Id: id, User: api.Text(user)})
		if err != nil && wasMember && !isMember && !isLeaderError(err) && fault.ClassOf(err) == fault.Permanent {
			reply, err = leaderStatus(ctx, master, &api.StatusRequest{}) // an earlier leader has made the change, but could not answer
		}
		return err
	})
	if err != nil {
		return Status{}, err
	}
	return statusOf(reply)
}

// Drain asks a worker to leave the cluster within a time, or ten minutes if within is zero. It returns once the worker
// has started leaving.
func (c *Client) Drain(ctx context.Context, id string, within time.Duration, user string) error {
	_, err := unary(ctx, c, api.ClusterClient.DrainWorker, &api.DrainWorkerRequest{Id: id, ForMillis: within.Milliseconds(), User: api.Text(user)})
	return err
}

// AuditEntry is a request that a user made.
type AuditEntry struct {
	Time    time.Time `json:"time"`
	User    string    `json:"user"`
	Action  string    `json:"action"`
	Subject string    `json:"subject"`
}

// Audit returns the latest entries of the audit log, the newest first. If limit is zero, it is 100.
func (c *Client) Audit(ctx context.Context, limit int) (entries []AuditEntry, err error) {
	reply, err := unary(ctx, c, api.ClusterClient.Audit, &api.AuditRequest{Limit: int32(limit)})
	entries = make([]AuditEntry, 0, len(reply.GetEntries()))
	for _, e := range reply.GetEntries() {
		entries = append(entries, AuditEntry{time.Unix(0, e.GetTimeUnixNanos()).UTC(), e.GetUser(), e.GetAction(), e.GetSubject()})
	}
	return entries, err
}

func statusOf(m *api.StatusReply) (s Status, err error) {
	s = Status{
		Cluster: m.GetCluster(), Version: m.GetVersion(), Leader: m.GetLeader(),
		Masters: make([]Master, 0, len(m.GetMasters())), Workers: make([]Worker, 0, len(m.GetWorkers())),
		Users: append([]User{}, api.Each(m.GetUsers(), (*api.User).Report)...),
	}
	for _, x := range m.GetMasters() {
		s.Masters = append(s.Masters, Master{x.GetId(), x.GetAddress(), int(x.GetPid()), x.GetLeader(), x.GetReachable()})
	}
	for _, x := range m.GetWorkers() {
		s.Workers = append(s.Workers, Worker{
			ID: x.GetId(), Address: x.GetAddress(), PID: int(x.GetPid()), Epoch: x.GetEpoch(), Slots: int(x.GetSlots()),
			Running: int(x.GetRunning()), MemoryBytes: x.GetMemoryBytes(), Version: x.GetVersion(), HeardSeconds: x.GetHeardSeconds(), State: x.GetState(), Build: x.GetBuild(), Reason: x.GetReason(),
			Confined: x.GetConfined(), Unconfined: x.GetUnconfined(), Landlock: int(x.GetLandlock()), Limited: x.GetLimited(),
			UnconfinedSecrets: x.GetUnconfinedSecrets(),
			ResidentBytes:     x.GetResidentBytes(), DiskBytes: x.GetDiskBytes(), DiskFreeBytes: x.GetDiskFreeBytes(), Labels: Labels(strings.Join(x.GetLabels(), ",")), Dedicated: x.GetDedicated(),
		})
	}
	s.Jobs, err = jobsOf(m.GetJobs())
	return s, err
}
