package aggregate

import "fletch/engine/exec"

// benefit decides whether a combiner's table is worth its cost. It is not if more than three of four records have a new key:
// then the table does not make the output much smaller. The next records bypass the table, and after a while another one is
// tried.
//
// For example, a table has 64Ki keys after 80,000 records. That is more than 60,000, three quarters of the records. So the table
// is emptied, the next 640,000 records bypass it, and then the combiner tries again.
//
// A table is also emptied, and not bypassed, if new keys are common and have not become rarer while their number has doubled. Then equal keys come
// close together, and a table that stays in the processor's cache finds as many as a larger one.
type benefit struct {
	judged, step int64 // seen at the last judgement, and by how much it had grown since the one before
	seen         int64 // records that were folded since the table was empty
	all          int64 // records, folded or not
	judgeAt      int   // the number of keys at which the table is judged next
	bypassing    int64 // records that still bypass the table
}

const (
	// firstKeys is the number of keys at which a table is first judged, and trialKeys that from which it may be bypassed.
	firstKeys = trialKeys / 16
	trialKeys = 64 << 10
	// bypassFactor is how many records bypass the table for each record of a table that was not worth its cost.
	bypassFactor = 8
)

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
	step, earlier := b.seen-b.judged, b.step
	b.judgeAt, b.judged, b.step = 2*b.judgeAt, b.seen, step
	if !b.worth(keys) {
		return keys >= trialKeys
	}
	return keys >= trialKeys/4 && step <= 2*earlier+earlier/8 && b.seen < 8*int64(keys)
}

func (b *benefit) worth(keys int) bool { return int64(keys) <= b.seen/4*3 }

// emptied notes that a table with the given number of keys was emptied. It reports whether the table was worth its cost.
func (b *benefit) emptied(keys int) bool {
	worth := b.worth(keys)
	if !worth {
		b.bypassing = bypassFactor * b.seen
	}
	b.seen, b.judged, b.step, b.judgeAt = 0, 0, 0, firstKeys
	return worth
}
