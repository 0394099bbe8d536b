package mergesort

// loserTree finds the first of several sorted lists, by the keys that they are at. It is a tournament of which each inner node
// remembers the loser, so that a list that has moved on replays one match on each level (D. Knuth, The Art of Computer
// Programming, volume 3, section 5.4.1).
//
// For example, four lists are at the keys 3, 1, 4 and 2. List 1 wins, and the nodes have the keys that lost:
//
//	tree[0]              1
//	tree[1]              2
//	tree[2], tree[3]   3   4
//	the lists         3 1 4 2
//
// If list 1 then moves on to key 5, it plays against 3, and the winner of that, 3, plays against 2.
type loserTree struct {
	prefixes []uint64 // of the key that each list is at; the greatest number after its end
	ended    []bool   // by list
	// before tells which of two lists comes first. They have not ended, and their keys have equal prefixes.
	before func(a, b int) bool
	// tree[0] is the first of all lists. tree[n] is the list that lost at the inner node n, whose children are 2n and 2n+1. List
	// l is the leaf len(prefixes)+l.
	tree []int
	left int // lists that have not ended
}

func newLoserTree(lists int, before func(a, b int) bool) *loserTree {
	return &loserTree{
		prefixes: make([]uint64, lists), ended: make([]bool, lists), before: before, tree: make([]int, max(lists, 1)), left: lists,
	}
}

// start plays the whole tournament, when each list is at its first key.
func (t *loserTree) start() {
	if len(t.prefixes) > 0 {
		t.tree[0] = t.play(1)
	}
}

// play returns the winner below a node, and stores the losers.
func (t *loserTree) play(node int) (winner int) {
	if node >= len(t.prefixes) {
		return node - len(t.prefixes)
	}
	winner, loser := t.play(2*node), t.play(2*node+1)
	if t.wins(loser, winner) {
		winner, loser = loser, winner
	}
	t.tree[node] = loser
	return winner
}

// first returns the list whose key comes first.
func (t *loserTree) first() int { return t.tree[0] }

// more reports whether any list has not ended.
func (t *loserTree) more() bool { return t.left > 0 }

// end says that a list has moved past its last key.
func (t *loserTree) end(list int) {
	t.prefixes[list], t.ended[list] = 1<<64-1, true
	t.left--
}

// replay finds the first list again after the previous one has moved on or ended.
func (t *loserTree) replay() {
	winner := t.tree[0]
	for node := (len(t.prefixes) + winner) / 2; node > 0; node /= 2 {
		if t.wins(t.tree[node], winner) {
			t.tree[node], winner = winner, t.tree[node]
		}
	}
	t.tree[0] = winner
}

func (t *loserTree) wins(a, b int) bool {
	if t.prefixes[a] != t.prefixes[b] {
		return t.prefixes[a] < t.prefixes[b]
	}
	return t.winsEqual(a, b)
}

// winsEqual is wins for equal prefixes. It is a separate function so that wins can be inlined.
func (t *loserTree) winsEqual(a, b int) bool {
	if t.ended[a] || t.ended[b] {
		return t.ended[b]
	}
	return t.before(a, b)
}
