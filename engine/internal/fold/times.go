package fold

import (
	"time"

	"fletch/engine/internal/operator/aggregate"
	"fletch/internal/base/data/zone"
)

// times returns the folds of time.Time.
func times() Basic {
	b := ordered(time.Time.Before)
	b.Min, b.Max = keepTime(false), keepTime(true)
	return b
}

// keepTime returns the fold that keeps the earliest time or the latest. Of equal instants, it keeps the one whose zone
// comes first, so that the order of the values does not matter. If it were inlined, nothing would be inlined in its
// result.
//
//go:noinline
func keepTime(latest bool) aggregate.Folder {
	return func(f aggregate.Folding) {
		var ours, theirs zone.Coder
		at, accs, values := f.Parts()
		for i, place := range at {
			acc, v := (*time.Time)(accs.At(int(place))), (*time.Time)(values.At(i))
			early, late := v, acc // if v is to be kept
			if latest {
				early, late = acc, v
			}
			keep := false
			switch {
			case f.Fresh[i]:
				keep = true
			case early.Unix() != late.Unix():
				keep = early.Unix() < late.Unix()
			case early.Nanosecond() != late.Nanosecond():
				keep = early.Nanosecond() < late.Nanosecond()
			case v.Location() != acc.Location():
				keep = zone.Compare(theirs.NumberOf(v), ours.NumberOf(acc)) < 0
			}
			if keep {
				*acc = *v
			}
		}
	}
}
