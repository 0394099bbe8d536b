package executor

import (
	"context"
	"sync"

	"google.golang.org/protobuf/proto"

	"fletch/internal/base/coord/queue"
	"fletch/internal/base/coord/ratelimit"
	"fletch/internal/cluster/api"
)

// logBytes limits the log records that wait to be sent.
const logBytes = 4 << 20

// outbox holds the messages for the agent, in order. Adding a message never waits.
type outbox struct {
	queue *queue.Queue[*api.ExecutorMessage]
	mu    struct {
		sync.Mutex
		logs     int  // bytes of the log records that are not sent yet
		progress bool // a report is not sent yet
	}
}

func newOutbox() *outbox { return &outbox{queue: queue.New[*api.ExecutorMessage]()} }

func (o *outbox) add(m *api.ExecutorMessage) { o.queue.Put(m) }

// addRates adds what the job's calls ask of the leader.
func (o *outbox) addRates(r ratelimit.Requests) {
	o.add(&api.ExecutorMessage{Message: &api.ExecutorMessage_Rates{Rates: api.RateRequestsOf("", r)}})
}

// addLog adds all of some log records, or none if there is no room. It returns whether it did.
func (o *outbox) addLog(records ...*api.LogRecord) bool {
	size := 0
	for _, r := range records {
		size += logSize(r)
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.mu.logs > 0 && o.mu.logs+size > logBytes {
		return false
	}
	o.mu.logs += size
	for _, r := range records {
		o.add(&api.ExecutorMessage{Message: &api.ExecutorMessage_Log{Log: r}})
	}
	return true
}

// logSize is the memory in bytes that a waiting record takes.
func logSize(r *api.LogRecord) int { return 200 + proto.Size(r) }

// addProgress adds a report unless the previous one is still waiting. The next report will say the same and more. It
// returns whether it did.
func (o *outbox) addProgress(p *api.ProgressReport) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.mu.progress {
		return false
	}
	o.mu.progress = true
	o.add(&api.ExecutorMessage{Message: &api.ExecutorMessage_Progress{Progress: p}})
	return true
}

// run sends the messages until sending fails or ctx ends.
func (o *outbox) run(ctx context.Context, send func(*api.ExecutorMessage) error) error {
	for {
		messages := o.queue.Wait(ctx)
		if len(messages) == 0 {
			return nil
		}
		for _, m := range messages {
			if err := send(m); err != nil {
				return nil //nolint:nilerr // the receiving side of the stream says why
			}
			o.sent(m)
		}
	}
}

// sent releases a message's share of the limits.
func (o *outbox) sent(m *api.ExecutorMessage) {
	o.mu.Lock()
	defer o.mu.Unlock()
	switch m := m.Message.(type) {
	case *api.ExecutorMessage_Log:
		o.mu.logs -= logSize(m.Log)
	case *api.ExecutorMessage_Progress:
		o.mu.progress = false
	}
}
