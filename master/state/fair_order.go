package state

import (
	"cmp"
	"slices"
	"time"
)

// FairOrder sorts things of several users by their right to a limited space. It takes them with the oldest first. Every prefix of the result ends
// with the oldest thing of the user who has most in that prefix, so dropping from the end never lets one user displace a smaller one.
// The replicated state depends on this order, so it must never change.
func FairOrder[T any](things []T, of func(T) (user string, size int64)) []T {
	type ranked struct {
		index int
		total int64 // of this thing and the later ones of its user
	}
	ranks, totals := make([]ranked, len(things)), map[string]int64{}
	for i, thing := range slices.Backward(things) {
		user, size := of(thing)
		totals[user] += size
		ranks[i] = ranked{i, totals[user]}
	}
	slices.SortFunc(ranks, func(a, b ranked) int { return cmp.Or(cmp.Compare(a.total, b.total), b.index-a.index) })
	sorted := make([]T, len(things))
	for i, r := range ranks {
		sorted[i] = things[r.index]
	}
	return sorted
}

// protectedFor is how long a job in the history or an entry of the audit log is safe from users who have more. Without an end, users who have
// left would keep their share for ever.
const protectedFor = 30 * 24 * time.Hour

// evictee returns the index of the thing that FairOrder drops first.
func evictee[T comparable](things []T, of func(T) (user string, size int64)) int {
	return slices.Index(things, FairOrder(things, of)[len(things)-1])
}
