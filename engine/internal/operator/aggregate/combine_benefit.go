package aggregate

import "fletch/engine/exec"

// benefit decides whether a combiner's table is worth its cost. It judges the table whenever the keys have doubled.
//
// If more than three of four records have had a new key, the table does not make the output much smaller. It still
// grows if new keys become rarer so fast that it will soon have them all. Otherwise the next records bypass it, and
// after a while another one is tried. For example, a table has 64Ki keys after 68,000 records, as it would with a
// million keys in all. So it is emptied, the next 544,000 records bypass it, and then the combiner tries again.
//
// A table is also emptied, and not bypassed, if new keys are common and have not become rarer. Then equal keys come
// close together, and a table that stays in the processor's cache finds as many as a larger one.
type benefit struct {
	judged    tally // at the last judgement
	step      tally // between that and the one before
	seen      int64 // records that were folded since the table was empty
	all       int64 // records, folded or not
	judgeAt   int   // the number of keys at which the table is judged next
	trial     int   // the number of keys from which it may be bypassed
	bypassing int64 // records that still bypass the table
}

// tally is a number of records, and how many of them had a new key.
type tally struct{ records, keys int64 }

func (t tally) newShare() float64 { return float64(t.keys) / float64(t.records) }

const (
	// firstKeys is the number of keys at which a table is first judged.
	firstKeys = trialKeys / 16
	// A trial has trialKeys. If their accumulators exceed trialBytes, the first trials are shorter.
	trialKeys  = 64 << 10
	trialBytes = 2 << 20
	// promisingFactor is how many times the keys of a trial there may be in all for a table to go on. With more, a
	// task is likely to end before the table has paid off.
	promisingFactor = 8
	// bypassFactor is how many records bypass the table for each record of a table that was not worth its cost.
	bypassFactor = 8
)

func newBenefit(accBytes int) benefit {
	b := benefit{judgeAt: firstKeys, trial: trialKeys}
	for b.trial > 2*firstKeys && b.trial*accBytes > trialBytes {
		b.trial /= 2
	}
	return b
}

// before returns how many of the next n records come before the next decision, and counts all n. Decisions are made after every exec.VectorRows
// records, if the table has enough keys by then.
func (b *benefit) before(n, keys int) int {
	head := n
	if b.bypassing > 0 || keys+n >= b.judgeAt {
		head = min(n, exec.VectorRows-int(b.all%exec.VectorRows))
	}
	b.all += int64(n)
	return head
}

// bypass reports whether the next n records bypass the table.
func (b *benefit) bypass(n int) bool {
	if b.bypassing <= 0 {
		return false
	}
	b.bypassing -= int64(n)
	return true
}

// tooSmall counts n folded records, after which the table has the given number of keys. It reports whether the benefit of the table is too
// small to keep it.
func (b *benefit) tooSmall(n, keys int) bool {
	b.seen += int64(n)
	if keys < b.judgeAt || b.seen%exec.VectorRows != 0 {
		return false
	}
	now := tally{b.seen, int64(keys)}
	step, earlier := tally{now.records - b.judged.records, now.keys - b.judged.keys}, b.step
	b.judgeAt, b.judged, b.step = 2*b.judgeAt, now, step
	if !b.worth(keys) {
		return keys >= b.trial && !b.promising(earlier)
	}
	steady := step.records <= 2*earlier.records+earlier.records/8
	return keys >= trialKeys/4 && steady && b.seen < 8*int64(keys)
}

// promising reports whether there seem to be few enough keys in all. If keys come at random, the share of new ones
// falls linearly as the table fills. It extends the line through the last two steps to where no key is new.
func (b *benefit) promising(earlier tally) bool {
	fallPerKey := (earlier.newShare() - b.step.newShare()) / (float64(earlier.keys+b.step.keys) / 2)
	room := int64(promisingFactor*b.trial) - (b.judged.keys - b.step.keys/2)
	return room > 0 && fallPerKey*float64(room) >= b.step.newShare()
}

func (b *benefit) worth(keys int) bool { return int64(keys) <= b.seen/4*3 }

// emptied notes that a table with the given number of keys was emptied. It reports whether the table was worth its cost.
func (b *benefit) emptied(keys int) bool {
	worth := b.worth(keys)
	if !worth {
		b.bypassing = bypassFactor * b.seen
		if keys >= b.trial { // a short trial has cost about as much as a long one
			b.bypassing, b.trial = max(b.bypassing, bypassFactor*trialKeys/2), min(2*b.trial, trialKeys)
		}
	}
	b.seen, b.judged, b.step, b.judgeAt = 0, tally{}, tally{}, firstKeys
	return worth
}

// forget makes the next call of emptied start no bypass.
func (b *benefit) forget() { b.seen = 0 }
