package sim

import (
	"fmt"
	"time"

	"fletch/fault"
	"fletch/internal/cluster/api"
)

// holder is a worker from which an attempt reads.
type holder struct {
	address  string
	epoch    uint64
	attempts []string
}

// Readers are patient with a worker that does not answer, unless they hear that its epoch has ended.
const (
	fetchTimeout = 30 * time.Second
	tryTimeout   = 10 * time.Second
)

// fetch reads from the next holder. After the last one the attempt does its work.
func (t *attempt) fetch() {
	a := t.agent
	if t.over {
		return
	}
	if t.at == len(t.holders) {
		if t.findsDamage() {
			return
		}
		a.process.after(time.Duration(a.slowness)*a.world.between(t.job.pace/2, t.job.pace), t.call)
		return
	}
	h := &t.holders[t.at]
	if len(h.attempts) > 0 && a.over(h.epoch) {
		t.lose(h.attempts, "the epoch of their worker is over")
		return
	}
	if h.address == a.address {
		t.got(a.missing(h.attempts))
		return
	}
	t.try++
	try := t.try
	a.process.after(tryTimeout, func() { t.failed(try) })
	a.world.network.call(a.process, h.address, func(served any, answer func(any)) { answer(served.(*agent).missing(h.attempts)) },
		func(missing any, err error) {
			switch {
			case t.over || try != t.try:
			case err != nil:
				t.failed(try)
			default:
				t.try++
				t.got(missing.([]string))
			}
		})
}

// missing returns the attempts whose blocks the agent does not have.
func (a *agent) missing(attempts []string) (missing []string) {
	for _, name := range attempts {
		if a.held[name] == nil {
			missing = append(missing, name)
		}
	}
	return missing
}

// got continues with the next holder if this one had everything.
func (t *attempt) got(missing []string) {
	if len(missing) > 0 {
		t.lose(missing, "their worker does not have them")
		return
	}
	t.at, t.trouble = t.at+1, 0
	// Each of thousands of holders has little. Otherwise a healthy attempt would read for longer than finishWithin.
	shares := time.Duration(max(1, len(t.holders)/small.workers))
	t.agent.process.after(t.agent.world.skewed(0, t.job.pace/4)/shares, t.fetch)
}

// failed tries the holder again after a pause, or gives up.
func (t *attempt) failed(try int) {
	w := t.agent.world
	if t.over || try != t.try {
		return
	}
	t.try++
	if t.trouble == 0 {
		t.trouble = w.now
	}
	if w.now-t.trouble > fetchTimeout {
		t.lose(t.holders[t.at].attempts, "their worker does not answer")
		return
	}
	t.agent.process.after(w.between(100*time.Millisecond, 2*time.Second), t.fetch)
}

// giveUp ends the attempt if it still has to read from a worker whose epoch has ended.
func (t *attempt) giveUp() {
	for _, h := range t.holders[t.at:] {
		if len(h.attempts) > 0 && t.agent.over(h.epoch) {
			t.lose(h.attempts, "the epoch of their worker is over")
			return
		}
	}
}

// lose ends the attempt because outputs that it reads are lost.
func (t *attempt) lose(attempts []string, why string) {
	t.finish(&api.AttemptEnded{Error: &api.Error{
		Class: uint32(fault.FetchFailed), Message: fmt.Sprintf("%d outputs such as %s are lost: %s", len(attempts), attempts[0], why), Lost: attempts,
	}})
}
