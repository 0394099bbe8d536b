package lead

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"fletch/fault"
	"fletch/internal/cluster/api"
	"fletch/master/schedule"
	"fletch/master/state"
)

// producers lists what a stage reads, as it is sent to workers.
type producers struct {
	version      uint64         // starts from the term, as a worker may have the list of an earlier leader
	parents      []*state.Stage // the snapshots that the list was made from
	firstAttempt int            // the stage's FirstAttempt at that time
	moves        int            // the job's Moves at that time
	order        *api.ProducersOrder
	bytes        int // of order
	count        int // producers in all exchanges
}

// start orders an attempt. It first sends what the worker has to know for it.
func (l *Coordinator) start(now time.Time, s schedule.Start) {
	l.number = max(l.number, s.Attempt.Number+1)
	w, j := l.workers[s.Worker], l.jobs[s.Attempt.Job]
	a := &attempt{id: s.Attempt, name: s.Attempt.String(), worker: w, ordered: now, moves: j.state.Moves}
	w.running[a.id], l.running[a.id] = a, a
	l.gotSlot(now, j)
	if s.Slow != "" {
		l.note(s.Attempt.Job, now, fmt.Sprintf("stage %d, task %d is slow on %s: a second attempt runs on %s", s.Task.Stage, s.Task.Index, s.Slow, w.id))
	}

	c := w.connection
	sent, err := l.describe(c, j, forCode)
	if err != nil {
		l.host.Propose(state.Abort{Job: j.state.ID, Class: fault.Permanent, Message: err.Error(), At: now}, func(time.Time, state.Outcome, error) {})
		return // the slot becomes free when the job ends
	}
	order := &api.StartOrder{Attempt: a.name, Job: j.state.ID, Extra: s.Extra, Task: api.TaskOf(&s.Task), Omit: api.RecordsOf(j.state.QuarantinedRecords(s.Task.Stage, s.Task.Index))}
	order.MemoryBytes = s.MemoryBytes
	if len(j.state.Stages[s.Task.Stage].Parents) > 0 {
		p := l.producersOf(j, s.Task.Stage)
		if p.bytes > maxProducersBytes || p.count > api.MaxProducers {
			message := fmt.Sprintf("stage %d reads %d outputs, and their list has %d bytes: the limits are %d outputs and %d bytes. Give the job fewer, larger input files",
				s.Task.Stage, p.count, p.bytes, api.MaxProducers, maxProducersBytes)
			l.host.Propose(state.Abort{Job: j.state.ID, Class: fault.Permanent, Message: message, At: now}, func(time.Time, state.Outcome, error) {})
			return // the slot becomes free when the job ends
		}
		c.sendProducers(sent, p)
		order.Producers = p.version
	}
	c.send(&api.MasterMessage{Message: &api.MasterMessage_Start{Start: order}})
}

// sendProducers sends a list, unless the worker has it.
func (c *Connection) sendProducers(sent *sentJob, p *producers) {
	if stage := int(p.order.GetStage()); sent.producers[stage] != p.version {
		sent.producers[stage] = p.version
		c.send(&api.MasterMessage{Message: &api.MasterMessage_Producers{Producers: p.order}})
	}
}

// purpose says why a worker is told about a job.
type purpose int

const (
	forCode    purpose = iota // a task or a step follows, which the job's own program runs
	forFiles                  // a step with files follows, and the executor runs none of the job's code
	forPreload                // tasks will probably follow
)

// describe sends a worker the order for a job, unless it has it. With forFiles, the job is ended on the worker first, so nothing that it holds
// there may be needed.
func (l *Coordinator) describe(c *Connection, j *job, why purpose) (*sentJob, error) {
	id, before := j.state.ID, c.jobs[j.state.ID]
	filesOnly := why == forFiles || j.filesOnly
	sent := &sentJob{producers: map[int]uint64{}, filesOnly: filesOnly, listed: !j.state.Unlisted}
	if before != nil && before.filesOnly == filesOnly && (before.listed || !sent.listed) {
		return before, nil
	}
	order := jobOrder(j.state)
	order.Preload, order.User = why == forPreload, j.state.Owner()
	l.host.Read(func(m *state.Machine) { order.Weight = int32(m.Quota(order.GetUser()).Weight) })
	if err := l.addEnvironment(order, j.state, c.hello); err != nil {
		return nil, err
	}
	if filesOnly || !sent.listed {
		order.Stages, order.Profile = nil, false
	}
	if filesOnly {
		order.Plugin, order.Program, order.Args = "", "", nil
	}
	if filesOnly || before != nil && before.filesOnly {
		c.worker.endJob(id)
		c.sendStaging(j)
	}
	c.jobs[id] = sent
	c.send(&api.MasterMessage{Message: &api.MasterMessage_Job{Job: order}})
	return sent, nil
}

// maxProducersBytes leaves room in a message for what surrounds the list.
const maxProducersBytes = api.MaxMessageBytes - 1<<20

// defaultMaxLine is the length of the longest text line in bytes if the job's submitter chose none.
const defaultMaxLine = 16 << 20

// jobOrder describes a job to a worker.
func jobOrder(j *state.Job) *api.JobOrder {
	return &api.JobOrder{
		Job: j.ID, Plugin: j.Code.Plugin, Program: j.Code.Program, Args: j.Args, Graph: api.GraphOf(j.Graph), Stages: api.StagesOf(j.Executed()),
		MaxLineBytes: cmp.Or(j.Settings.MaxLineBytes, defaultMaxLine), MaxFailedRecords: int32(j.Settings.MaxFailedRecords),
		Profile: j.Settings.Profile, LogLevel: int32(j.Settings.LogLevel),
	}
}

// addEnvironment adds what the executors of a job get on a worker, and replaces masked arguments by the real ones.
func (l *Coordinator) addEnvironment(order *api.JobOrder, j *state.Job, worker *api.Hello) error {
	env := &j.Environment
	if env.IsZero() {
		return nil
	}
	if why := whyNoSecrets(env, worker); why != "" { // such a worker is excluded, but no mistake there may reveal a secret
		return errors.New(why)
	}
	order.Environment = &api.Environment{Variables: api.BytesOf(env.Variables), Files: env.Files}
	if len(env.Args) > 0 {
		order.Args = env.Args
	}
	if len(env.Encrypted) == 0 {
		return nil
	}
	secrets, err := l.config.Secrets(j)
	if last := len(secrets) - 1; err == nil && bytes.HasPrefix(secrets[last], []byte("[")) {
		order.Args = nil // or Unmarshal would write into the job's slice
		err = json.Unmarshal(secrets[last], &order.Args)
		secrets = secrets[:last]
	}
	order.Environment.Secrets = secrets
	return err
}

// producersOf returns what a stage reads. The list is made once, and again only after a loss or a handover has changed it.
func (l *Coordinator) producersOf(j *job, stage int) *producers {
	var parents []*state.Stage
	for _, p := range j.state.Stages[stage].Parents {
		parents = append(parents, j.state.Stages[p])
	}
	known := j.producers[stage]
	firstAttempt := j.state.Stages[stage].FirstAttempt
	if known != nil && known.firstAttempt == firstAttempt && known.moves == j.state.Moves && slices.Equal(known.parents, parents) {
		return known
	}
	p := &producers{parents: parents, firstAttempt: firstAttempt, moves: j.state.Moves, order: &api.ProducersOrder{Job: j.state.ID, Stage: int32(stage)}}
	if p.version = l.config.Term << 32; known != nil {
		p.version = known.version
	}
	p.version++
	p.order.Version = p.version
	p.list(j.state.Producers(stage), l.addressOf)
	p.bytes = proto.Size(p.order)
	j.producers[stage] = p
	return p
}

// list fills in which attempts wrote each exchange. An attempt that wrote several exchanges is listed once.
func (p *producers) list(all map[int][]state.Producer, address func(worker string) string) {
	holders, attempts := map[state.Holder]uint32{}, map[state.AttemptID]uint32{}
	for _, exchange := range sorted(all) {
		m := &api.ExchangeProducers{Exchange: int32(exchange)}
		for _, producer := range all[exchange] {
			i, ok := attempts[producer.Attempt]
			if !ok {
				i = uint32(len(attempts))
				attempts[producer.Attempt] = i
				holder, ok := holders[producer.Holder]
				if !ok {
					holder = uint32(len(holders))
					holders[producer.Holder] = holder
					p.order.Workers = append(p.order.Workers, address(producer.Holder.Worker))
					p.order.Epochs = append(p.order.Epochs, producer.Holder.Epoch)
				}
				p.order.Attempts = append(p.order.Attempts, producer.Attempt.String())
				p.order.Holders = append(p.order.Holders, holder)
			}
			m.Attempts = append(m.Attempts, i)
		}
		p.order.Exchanges = append(p.order.Exchanges, m)
		p.count += len(m.Attempts)
	}
}

// addressOf returns the address where a worker serves its blocks. The worker of a winner is not lost, so it is known.
func (l *Coordinator) addressOf(id string) string {
	if w := l.workers[id]; w != nil {
		return w.address
	}
	return ""
}
