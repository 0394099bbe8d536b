package sim

import (
	"errors"
	"strings"
	"time"

	"fletch/fault"
	"fletch/internal/cluster/api"
	"fletch/master/state"
)

// client submits and cancels jobs. It asks one master after another until one answers.
type client struct {
	world   *world
	process *process
}

func newClient(w *world) *client {
	return &client{world: w, process: &process{world: w, name: "client", host: &host{name: "client"}}}
}

// clientPause is how long the client waits for an answer.
const clientPause = 3 * time.Second

// ask calls request on the leader. Then it calls then with the answer.
func (c *client) ask(request func(r *leaderTerm, answer func(error)), then func(error)) {
	w := c.world
	done := false
	w.network.call(c.process, pick(w, w.masters).name, func(served any, answer func(any)) {
		m := served.(*master)
		if m.leaderTerm == nil {
			return // it says so, and the client asks another master
		}
		m.leaderTerm.do(func() {
			request(m.leaderTerm, func(err error) {
				if _, again := errors.AsType[*api.NotLeader](err); !again {
					answer(reply{err})
				}
			})
		})
	}, func(got any, err error) {
		if err == nil && !done {
			done = true
			then(got.(reply).err)
		}
	})
	c.process.after(w.between(50*time.Millisecond, clientPause), func() {
		if !done {
			done = true
			c.ask(request, then)
		}
	})
}

type reply struct{ err error }

// submit submits a job, and cancels it later if that is planned.
func (c *client) submit(j *job) {
	w := c.world
	j.submitAt = w.now
	submit := state.Submit{ID: j.id, User: j.team.name, Graph: j.graph, Settings: j.settings, Code: state.Code{Plugin: strings.Repeat("0", 64), Protocol: api.Protocol}, Unlisted: true}
	c.ask(func(r *leaderTerm, answer func(error)) {
		r.leader.Submit(r.clock(), submit, func(_ []string, err error) { answer(err) })
	}, func(err error) {
		if w.raft.truth.Job(j.id) == nil { // the job is there after an error if an earlier request has added it
			w.violated(jobKept, "job %s was submitted, and %v", j.id, err)
		}
		w.happened("client", "submitted", j.id)
	})
	if j.cancelAt > 0 {
		c.process.after(j.cancelAt, func() { c.cancel(j) })
	}
}

// cancel cancels a job, which may not exist yet or may have ended.
func (c *client) cancel(j *job) {
	w := c.world
	j.cancelled = true
	c.ask(func(r *leaderTerm, answer func(error)) {
		cancel := state.Cancel{Job: j.id, Reason: "a change of mind", At: r.clock()}
		r.Propose(cancel, func(_ time.Time, _ state.Outcome, err error) {
			if err != nil {
				r.leader.CancelCommit(cancel)
			}
			answer(err)
		})
	}, func(err error) {
		w.happened("client", "cancelled", j.id)
		if err != nil && fault.ClassOf(err) != fault.Fenced {
			w.violated(jobKept, "job %s can't be cancelled: %v", j.id, err)
		}
	})
}
