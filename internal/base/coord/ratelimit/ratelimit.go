// Package ratelimit spaces the starts of calls, so that all processes of a cluster together keep to rate limits.
//
//	Client.Wait --> Gate -- Requests --> Arbiter
//	                  ^------ Grants -------'
//
// The leader has the Arbiter, which decides when each call starts. Each process that makes calls has a Gate, which asks for them and holds
// them until then. Both are pure: the time is an argument. A Client is a Gate with a clock, for goroutines.
//
// A bucket is a limit, or one key of a per-key limit. A call has charges. Each names a bucket and a cost: the time that
// must pass before the bucket's next call. The Arbiter keeps the buckets in memory, and writes nothing to Raft.
//
// # Invariants
//
//  1. In any interval, the costs of the calls that start in a bucket, except the most costly one, add up to at most the
//     interval's length, plus 10 ms, plus the largest lag. The lag is the error with which a Gate converts the leader's
//     clock, and never exceeds the travel time of a grant. A call that misses its time by 10 ms is requested again.
//  2. No call of a paused bucket starts, even if it was granted. A pause holds at once in the Gate that asked for it,
//     and in the others when the message arrives.
//  3. Requests are served in the order of their arrival, but one that waits for its own key does not block others.
//  4. Messages carry only the IDs of buckets, never keys. The hash must not change, because all jobs share limits.
//
// A new leader assumes that every bucket has just been charged. If costs differ, each change of leader can raise the
// bound of invariant 1 by the difference between the highest and the lowest cost. A pause survives the change if a Gate
// that knows it is still running.
package ratelimit

import "time"

// Bucket identifies a limit, or one key of a limit that applies to each key.
type Bucket uint64

// BucketOf returns the bucket of a limit's key. It must never change, because programs of different versions share limits. It is FNV-1a
// of the name's length, the name and the key.
func BucketOf(name, key string) Bucket {
	h := mix(14695981039346656037, uint64(len(name)))
	for _, s := range [...]string{name, key} {
		for i := range len(s) {
			h = mix(h, uint64(s[i]))
		}
	}
	return Bucket(h)
}

func mix(hash, x uint64) uint64 { return (hash ^ x) * 1099511628211 }

// Charge is what a call takes from a bucket: the next call of the bucket starts at least Cost later. With a Cost of zero, the call only
// obeys the bucket's pauses.
type Charge struct {
	Bucket Bucket
	Cost   time.Duration
}

const (
	// MaxCharges is the most charges of one call.
	MaxCharges = 9
	// MaxCost is the highest cost. A higher one counts as this.
	MaxCost = 24 * time.Hour
	// MaxPause is the longest pause. A longer one counts as this.
	MaxPause = time.Hour
	// MaxRequests is the most requests of one Gate that wait for a grant.
	MaxRequests = 1 << 14
	// MaxPauses is the most pauses that an Arbiter keeps.
	MaxPauses = maxBuckets / pauseSize

	// LookAhead is how long before its start a call is granted, at most. An Arbiter may stall for almost as long at no loss.
	LookAhead = 80 * time.Millisecond
	// Tolerance is how long after its granted time a call may start. After that it asks again, because a process that was stalled
	// would otherwise start all its overdue calls at once.
	Tolerance = 10 * time.Millisecond
)

// Requests is a message from a Gate to the Arbiter.
type Requests struct {
	Withdrawn []uint64 // the IDs of earlier requests
	Pauses    []Pause
	Calls     []Request
}

// Len returns the number of entries.
func (r Requests) Len() int { return len(r.Withdrawn) + len(r.Pauses) + len(r.Calls) }

// Request asks when a call may start. At most one call starts for an ID, however often it is granted.
type Request struct {
	ID      uint64
	Charges []Charge
}

// Pause says that no call of a bucket may start for some time.
type Pause struct {
	Bucket Bucket
	For    time.Duration
}

// Grants is a message to a Gate.
type Grants struct {
	// Resend says that there may be another Arbiter, which knows none of the earlier requests and pauses.
	Resend bool
	Pauses []Pause
	Clock  time.Duration // the Arbiter's age when it sent Calls
	Calls  []Grant
}

// Grant answers a Request.
type Grant struct {
	ID    uint64
	Delay time.Duration // from Grants.Clock to the call's start
}
