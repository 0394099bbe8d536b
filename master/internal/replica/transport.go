package replica

import (
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"fletch/internal/base/coord/backoff"
)

// transport carries raft's messages to the other masters.
type transport struct {
	*raft.NetworkTransport
	stream *stream
	// messages is what raft receives from the inbox. Its capacity is 1, so that a heartbeat can be left for a raft that
	// is not waiting for one just then. It is never closed.
	messages chan raft.RPC
}

const (
	// appendRetryTimeout is how long a leader keeps sending a message that fails.
	appendRetryTimeout = 30 * time.Second
	appendRetryPause   = 50 * time.Millisecond
)

// Consumer implements raft.Transport.
func (t *transport) Consumer() <-chan raft.RPC { return t.messages }

// SetHeartbeatHandler implements raft.Transport. It ignores raft's handler, which changes the term and the role beside
// raft's main goroutine. A former leader could then write a command under its successor's term, and keep it in place of
// the successor's entry. inbox.heartbeat answers instead.
func (t *transport) SetHeartbeatHandler(func(raft.RPC)) {}

// AppendEntries implements raft.Transport. It tries again if a master is gone that may come back. With each failure
// that raft sees, raft waits longer, up to 10 s, and a master that has come back takes part in no quorum until then.
func (t *transport) AppendEntries(id raft.ServerID, to raft.ServerAddress, request *raft.AppendEntriesRequest, response *raft.AppendEntriesResponse) error {
	for began := time.Now(); ; {
		err := t.NetworkTransport.AppendEntries(id, to, request, response)
		if err == nil || time.Since(began) > appendRetryTimeout || t.stream.hasMoved(id, to) || backoff.Sleep(t.stream.ctx, appendRetryPause) != nil {
			return err
		}
	}
}

// hasMoved reports whether a master is no longer a member at this address.
func (s *stream) hasMoved(id raft.ServerID, address raft.ServerAddress) bool {
	running := s.raft.Load()
	return running != nil && !slices.ContainsFunc(running.GetConfiguration().Configuration().Servers, func(s raft.Server) bool {
		return s.ID == id && s.Address == address
	})
}
