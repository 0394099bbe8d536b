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
	order, totals, byUser := make([]int, len(things)), make([]int64, len(things)), map[string]int64{}
	for i, thing := range slices.Backward(things) {
		user, size := of(thing)
		byUser[user] += size
		order[i], totals[i] = i, byUser[user] // of this thing and the later ones of its user
	}
	slices.SortFunc(order, func(a, b int) int { return cmp.Or(cmp.Compare(totals[a], totals[b]), b-a) })
	sorted := make([]T, len(things))
	for i, from := range order {
		sorted[i] = things[from]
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
