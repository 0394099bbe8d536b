package master

import (
	"maps"
	"slices"
	"sync"
	"time"

	"fletch/master/state"
)

// uploadLedger knows which uploads count for which user. An upload counts for each user who has sent it, asked for it or submitted it, until it is
// removed. The ledger lasts one term. The next leader derives it from the jobs, so unused uploads then count for nobody, and expire as usual.
type uploadLedger struct {
	turns sync.Map // by user: a channel with one element for each upload that is arriving; never closed
	mu    struct {
		sync.Mutex                   // before the lock of the replicated state
		claims     map[string]claims // by user
	}
}

// claims are the uploads of a user, by SHA-256.
type claims map[string]*claim

type claim struct {
	size   int64
	stored bool      // otherwise it is pinned
	pins   int       // uploads and submissions under way
	used   time.Time // zero until the quota has allowed it
}

// uploadsOf returns the uploads that count for a job. The masters' own program is free.
func uploadsOf(code state.Code, files string) []string {
	if code.Program != "" && code.Program == ownProgram() {
		code.Program = ""
	}
	return slices.DeleteFunc([]string{code.Plugin, code.Program, files}, func(sum string) bool { return sum == "" })
}

// bytes returns the size of all uploads, and of those that are not on the disk yet.
func (all claims) bytes() (total, arriving int64) {
	for _, c := range all {
		if total += c.size; !c.stored {
			arriving += c.size
		}
	}
	return total, arriving
}

// unused returns uploads that are neither pinned nor needed, the least recently used first, until they have enough bytes.
func (all claims) unused(needed map[string]bool, enough int64) (sums []string, bytes int64) {
	for _, sum := range slices.SortedFunc(maps.Keys(all), func(a, b string) int { return all[a].used.Compare(all[b].used) }) {
		if bytes < enough && all[sum].pins == 0 && !needed[sum] {
			sums, bytes = append(sums, sum), bytes+all[sum].size
		}
	}
	return sums, bytes
}

// claimLocked makes an upload count for a user.
func (u *uploadLedger) claimLocked(user, sum string, size int64, stored bool) *claim {
	if u.mu.claims[user] == nil {
		u.mu.claims[user] = claims{}
	}
	if u.mu.claims[user][sum] == nil {
		u.mu.claims[user][sum] = &claim{}
	}
	c := u.mu.claims[user][sum]
	c.size, c.stored = max(c.size, size), stored
	return c
}

func (u *uploadLedger) dropLocked(user string, sums ...string) {
	for _, sum := range sums {
		delete(u.mu.claims[user], sum)
	}
	if len(u.mu.claims[user]) == 0 {
		delete(u.mu.claims, user)
	}
}

// claimed reports whether an upload counts for anybody.
func (u *uploadLedger) claimed(sum string) bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	return slices.ContainsFunc(slices.Collect(maps.Values(u.mu.claims)), func(all claims) bool { return all[sum] != nil })
}

// removed notes that an upload has left the disk.
func (u *uploadLedger) removed(sum string) {
	u.mu.Lock()
	defer u.mu.Unlock()
	for user, all := range u.mu.claims {
		if c := all[sum]; c != nil && c.pins == 0 {
			u.dropLocked(user, sum)
		}
	}
}

// bytes returns the size of the uploads of each user.
func (u *uploadLedger) bytes() map[string]int64 {
	u.mu.Lock()
	defer u.mu.Unlock()
	totals := map[string]int64{}
	for user, all := range u.mu.claims {
		totals[user], _ = all.bytes()
	}
	return totals
}
