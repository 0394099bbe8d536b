package replica

import (
	"context"
	"errors"
	"math"
	"slices"
	"sync"
	"time"

	"fletch/internal/base/coord/backoff"
)

// A master with an empty directory can't tell whether it is starting the cluster together with the others, or has lost
// its data. In the second case it has helped to commit entries that it no longer has. Its vote could then elect a
// leader that never had them, and they would be lost. So it abstains from elections until one of these is true:
//
//   - Most masters are new, including itself, and no master that answers has entries or is still reading its log.
//   - All others have answered, and none of them has a longer log.
//
// The first rule lets a cluster start before all its masters run. So if most masters are empty and all others are unreachable, it starts a new
// cluster: no answer can tell that from a first start. A first election waits only for masters that are still reading their logs.
//
// abstainsKey is stored beside the vote meanwhile, because a restart does not change any of this. It is set before the first entry is written:
// after a crash in between, the log would no longer be empty, and the master would vote. It is cleared on the disk first, and then in memory.
// An abstaining master still stores entries and acknowledges them, which is how it catches up.
var abstainsKey = []byte("fletch-abstains")

var errAbstains = errors.New("this master started with an empty directory: it votes once all others have answered and it has their entries")

const (
	abstentionPause = 50 * time.Millisecond // between two polls of the other masters
	firstEntries    = 1                     // in the log of a new master: the first members

	// In place of the last index of a master that does not say it.
	unreachable  = -1
	stillReading = math.MaxInt64
)

// watchAbstention waits until this master may vote, and ends the abstention. It returns early when the stream is shut
// down.
func (n *node) watchAbstention() {
	for !n.mayVote() {
		if backoff.Sleep(n.stream.ctx, abstentionPause) != nil {
			return
		}
	}
	if n.disk.SetUint64(abstainsKey, 0) == nil {
		n.disk.abstains.Store(false)
	}
}

// mayVote asks the other masters how long their logs are, and tells whether this one may vote.
func (n *node) mayVote() bool {
	voters := n.raft.GetConfiguration().Configuration().Servers
	last := make([]int64, len(voters))
	var requests sync.WaitGroup
	for i, s := range voters {
		if string(s.ID) != n.config.ID {
			requests.Go(func() { last[i] = n.stream.lastIndexOf(n.stream.ctx, string(s.Address)) })
		}
	}
	requests.Wait()
	own := int64(n.raft.LastIndex()) // read after the answers: what the others had then is what counts
	fresh, caughtUp := 0, own > firstEntries
	for i, s := range voters {
		if string(s.ID) == n.config.ID {
			last[i] = own
		}
		if last[i] >= 0 && last[i] <= firstEntries {
			fresh++
		}
		caughtUp = caughtUp && last[i] >= 0 && last[i] <= own
	}
	return caughtUp || fresh > len(voters)/2 && slices.Max(last) <= firstEntries
}

// lastIndexOf returns the last index of another master's log, unreachable or stillReading.
func (s *stream) lastIndexOf(ctx context.Context, address string) int64 {
	conn, _, err := s.dial(ctx, address, dialTimeout)
	if err != nil || conn.Close() != nil {
		return unreachable
	}
	if conn.last < 0 {
		return stillReading
	}
	return conn.last
}
