package worker

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"time"

	"fletch/internal/cluster/api"
	"fletch/internal/cluster/serve"
)

// stackTimeout is how long an executor may take to send a stack. The leader waits longer.
const stackTimeout = 10 * time.Second

// stackRequest is a StackRequest that an executor has not answered. Callers share it, so nothing piles up before an executor that hangs.
type stackRequest struct {
	child *child
	done  chan struct{} // closed when text is set
	text  string
}

var errNoStack = errors.New("the attempt has not begun yet, or has just ended")

// serveStack sends the stack of a running attempt as text, or the reason why there is none with the status 409.
func (a *agent) serveStack(w http.ResponseWriter, r *http.Request) {
	text, err := a.stack(r.Context(), r.PathValue("job"), r.FormValue("attempt"))
	if err != nil {
		http.Error(w, err.Error(), http.StatusConflict)
		return
	}
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	if _, err := io.WriteString(serve.NewTimedWriter(w, a.config.waits.send), text); err != nil {
		a.config.Log.Debug("could not send a stack", "error", err)
	}
}

// stack asks an executor for the stack of an attempt. It may be called from anywhere but the loop.
func (a *agent) stack(ctx context.Context, job, name string) (string, error) {
	err := errNoStack
	q, _ := ask(a, func() (q *stackRequest) {
		q, err = a.requestStack(job, name)
		return q
	})
	if err != nil {
		return "", err
	}
	select {
	case <-q.done:
		if q.text != "" {
			return q.text, nil
		}
	case <-q.child.hungUp:
	case <-ctx.Done():
	case <-time.After(stackTimeout):
		return "", fmt.Errorf("the job's executor has not answered within %v: it is stopped, or its machine is overloaded", stackTimeout)
	}
	return "", errNoStack
}

func (a *agent) requestStack(job, name string) (*stackRequest, error) {
	t := a.attempts[name]
	if t == nil || t.order.GetJob() != job || !t.sent || t.isStep() {
		return nil, errNoStack
	}
	c := t.job.child
	if c.stacks[name] == nil {
		c.stacks[name] = &stackRequest{child: c, done: make(chan struct{})}
		c.send(&api.AgentMessage{Message: &api.AgentMessage_Stack{Stack: &api.StackRequest{Attempt: name}}})
	}
	return c.stacks[name], nil
}

// stackReceived handles the answer to a StackRequest.
func (c *child) stackReceived(m *api.Stack) {
	if q := c.stacks[m.GetAttempt()]; q != nil {
		delete(c.stacks, m.GetAttempt())
		q.text = api.StackText(m.GetText())
		close(q.done)
	}
}
