package worker

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"

	"google.golang.org/protobuf/proto"

	"fletch/internal/base/auth/mask"
	"fletch/internal/base/auth/secretargs"
	"fletch/internal/cluster/api"
	"fletch/internal/cluster/submit/jobfiles"
)

// jobEnvironment is what an executor gets from its job's submitter. The agent provides it when it starts the process, and masks what comes
// back. So a spare executor never has any. It does not change.
type jobEnvironment struct {
	variables []string   // NAME=value, including the secrets
	mask      *mask.Mask // nil if there are no secrets
	archive   string     // path of the archive of its files; empty if there are none
}

// environmentOf returns the environment of a job whose files are here.
func (a *agent) environmentOf(j *job) (env jobEnvironment) {
	given := j.order.GetEnvironment()
	env.variables = api.Strings(slices.Concat(given.GetVariables(), given.GetSecrets()))
	secrets := api.Strings(given.GetSecrets())
	if len(secrets) > 0 {
		env.variables = append(env.variables, mask.Names(secrets)) // the executor masks the errors that it writes to outputs
	}
	graph, _ := proto.Marshal(j.order.GetGraph()) //nolint:errcheck // it has arrived in this form
	for _, value := range secretargs.Values(j.order.GetArgs(), string(graph)) {
		secrets = append(secrets, "="+value) // the masters store the job's errors
	}
	env.mask = mask.New(secrets)
	env.archive, _ = a.archives.Path(given.GetFiles())
	return env
}

// unpack puts the job's files into an executor's directory, and returns the names that this has then. Each executor gets its own copy, so one
// that has changed the files does not affect the next.
func (e *jobEnvironment) unpack(ctx context.Context, dir string) (names map[string]bool, err error) {
	if e.archive == "" {
		return nil, nil
	}
	f, err := os.Open(e.archive)
	if err == nil {
		defer f.Close()
		names, err = jobfiles.Unpack(ctx, f, dir)
	}
	if err != nil {
		if path, ok := errors.AsType[*fs.PathError](err); ok && path.Path == e.archive {
			err = path.Err // whoever knows the archive's name can ask for it
		}
		return nil, fmt.Errorf("unpack the job's files: %w", err)
	}
	return names, nil
}

// maskMessage masks all texts in a message that the job's code may have written.
func (e *jobEnvironment) maskMessage(m *api.ExecutorMessage) {
	if e.mask == nil {
		return
	}
	if record := m.GetLog(); record != nil {
		record.Text = e.mask.Text(record.GetText())
		record.Message = e.mask.Text(record.GetMessage())
		record.Attrs = e.mask.JSON(record.GetAttrs())
	}
	if stack := m.GetStack(); stack != nil {
		stack.Text = e.mask.Text(stack.GetText())
	}
	for _, counted := range m.GetProgress().GetCounted() {
		counted.Counters = e.mask.Counters(counted.GetCounters())
	}
	for _, s := range m.GetTraffic().GetStores() {
		s.Store, s.Answer = e.mask.Text(s.GetStore()), e.mask.Text(s.GetAnswer())
	}
	for _, failure := range []*api.Error{m.GetLoaded().GetError(), m.GetEnded().GetError()} {
		if failure != nil {
			failure.Message, failure.Frames = e.mask.Text(failure.GetMessage()), e.mask.Text(failure.GetFrames())
		}
	}
	result := m.GetEnded().GetResult()
	if result == nil {
		return
	}
	result.Counters = e.mask.Counters(result.GetCounters())
	result.Tallies = api.TalliesOf(api.Tallies(result.GetTallies()).Masked(e.mask.Text))
	for _, f := range result.GetFrequent() {
		f.Key = e.mask.Text(f.GetKey())
	}
	if step := result.GetStep(); step != nil {
		step.Cause = e.mask.Text(step.GetCause())
		step.Warnings = api.Each(step.GetWarnings(), e.mask.Text)
	}
	if q := result.GetQuarantine(); q != nil {
		q.First = e.mask.Text(q.GetFirst())
	}
}

// renewTickets gives executors the tickets of the cluster's current keys, so that their jobs outlast a rotation.
func (a *agent) renewTickets() {
	for c := range a.children {
		if !c.loaded || c.killReason != nil {
			continue
		}
		tickets, servers := a.config.Credentials.Tickets(c.job.order.GetJob())
		if access := slices.Concat(tickets, servers); !slices.Equal(access, c.access) {
			c.access = access
			limits := a.limitsOf(c)
			limits.Tickets, limits.Servers = tickets, servers
			c.send(&api.AgentMessage{Message: &api.AgentMessage_Limits{Limits: limits}})
		}
	}
}
