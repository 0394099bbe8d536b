package worker

import (
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"fletch/internal/cluster/api"
)

// outcomes are the ends of attempts that the leader has not acknowledged, in order.
type outcomes struct {
	list []*outcome
	by   map[string]*outcome
}

// outcome is the end of one attempt.
type outcome struct {
	ended *api.AttemptEnded
	sent  time.Time // on the current stream; zero before
	held  bool      // it is not sent yet, and may still change
}

func (o *outcomes) add(ended *api.AttemptEnded) {
	if o.by == nil {
		o.by = map[string]*outcome{}
	}
	x := &outcome{ended: ended}
	o.by[ended.GetAttempt()] = x
	o.list = append(o.list, x)
}

func (o *outcomes) has(attempt string) bool { return o.by[attempt] != nil }

// hold says whether an end has to wait. It may have been dropped with its epoch.
func (o *outcomes) hold(attempt string, held bool) {
	if x := o.by[attempt]; x != nil {
		x.held = held
	}
}

// acknowledge forgets the ends of attempts.
func (o *outcomes) acknowledge(attempts []string) {
	acknowledged := map[*outcome]bool{}
	for _, name := range attempts {
		if x := o.by[name]; x != nil {
			acknowledged[x] = true
			delete(o.by, name)
		}
	}
	o.list = slices.DeleteFunc(o.list, func(x *outcome) bool { return acknowledged[x] })
}

// resendAll makes all outcomes be sent on a new stream.
func (o *outcomes) resendAll() {
	for _, x := range o.list {
		x.sent = time.Time{}
	}
}

// names returns the attempts that were ordered in an epoch.
func (o *outcomes) names(epoch uint64) (names []string) {
	for _, x := range o.list {
		if x.ended.GetEpoch() == epoch {
			names = append(names, x.ended.GetAttempt())
		}
	}
	return names
}

// heartbeatBytes is approximately how many bytes of ends one message carries, and how many of counters.
const heartbeatBytes = 1 << 20

// take returns the outcomes to send now: those that were not sent within repeat. more says that others are left.
func (o *outcomes) take(now time.Time, repeat time.Duration) (ended []*api.AttemptEnded, more bool) {
	size := 0
	for _, x := range o.list {
		if x.held || !x.sent.IsZero() && now.Sub(x.sent) < repeat {
			continue
		}
		if size > heartbeatBytes {
			return ended, true
		}
		x.sent = now
		size += proto.Size(x.ended)
		ended = append(ended, x.ended)
	}
	return ended, false
}
