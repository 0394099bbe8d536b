package mergesort

import (
	"bytes"
	"math/bits"
)

// Lists reads the rows of several sorted lists in order. Of rows with equal keys, those of an earlier list come first.
//
// If all keys begin alike, as ids and URLs do, their prefixes tell few rows apart, and each comparison of tails is a cache miss. Lists then
// compares the words that follow the shared bytes. It loads these for several rows at a time, so that the misses overlap.
type Lists struct {
	lists  [][]Row // what is left of each
	tree   *loserTree
	tail   func(at uint64) []byte
	shared int      // bytes at the beginning of all keys; zero if they are too few to matter
	words  []window // by list, if shared is not zero
}

// window has the words of the next rows of a list.
type window struct {
	words [32]uint64
	next  int
}

// NewLists returns the rows of lists, none of which may be empty. Tail is as in Sorter.
func NewLists(lists [][]Row, tail func(at uint64) []byte) *Lists {
	l := &Lists{lists: append([][]Row(nil), lists...), tail: tail}
	l.tree = newLoserTree(len(lists), func(a, b int) bool {
		if tail != nil {
			if c := bytes.Compare(tail(l.lists[a][0].At), tail(l.lists[b][0].At)); c != 0 {
				return c < 0
			}
		}
		return a < b
	})
	if tail != nil && len(lists) > 1 {
		if shared := l.sharedBytes(); shared >= PrefixBytes/2 {
			l.shared, l.words = shared, make([]window, len(lists))
		}
	}
	for i := range lists {
		l.tree.prefixes[i] = l.word(i)
	}
	l.tree.start()
	return l
}

// sharedBytes returns how many bytes all keys begin with. The lists are sorted, so their ends tell.
func (l *Lists) sharedBytes() int {
	first := l.lists[0][0]
	differ := uint64(0)
	for _, list := range l.lists {
		differ |= (first.Prefix ^ list[0].Prefix) | (first.Prefix ^ list[len(list)-1].Prefix)
	}
	if differ != 0 {
		return bits.LeadingZeros64(differ) / 8
	}
	rest := l.tail(first.At)
	for _, list := range l.lists {
		for _, row := range []Row{list[0], list[len(list)-1]} {
			tail, n := l.tail(row.At), 0
			for n < min(len(rest), len(tail)) && rest[n] == tail[n] {
				n++
			}
			rest = rest[:n]
		}
	}
	return PrefixBytes + len(rest)
}

// word returns the word by which the first row of a list is compared. It is called once for each row.
func (l *Lists) word(list int) uint64 {
	if l.shared == 0 {
		return l.lists[list][0].Prefix
	}
	return l.nextWord(list)
}

func (l *Lists) nextWord(list int) uint64 {
	w, rows := &l.words[list], l.lists[list]
	if w.next == 0 {
		for i, row := range rows[:min(len(rows), len(w.words))] {
			if tail := l.tail(row.At); l.shared >= PrefixBytes {
				w.words[i] = Prefix(tail[l.shared-PrefixBytes:])
			} else {
				w.words[i] = row.Prefix<<(8*l.shared) | Prefix(tail)>>(64-8*l.shared)
			}
		}
	}
	word := w.words[w.next]
	w.next = (w.next + 1) % len(w.words)
	return word
}

// Read fills dst with the next rows and returns their number. That is less than the length of dst only at the end.
func (l *Lists) Read(dst []Row) (n int) {
	if len(l.lists) == 1 {
		n = copy(dst, l.lists[0])
		l.lists[0] = l.lists[0][n:]
		return n
	}
	t := l.tree
	for n < len(dst) && t.more() {
		first := t.first()
		list := l.lists[first]
		dst[n] = list[0]
		n++
		if l.lists[first] = list[1:]; len(list) > 1 {
			t.prefixes[first] = l.word(first)
		} else {
			t.end(first)
		}
		t.replay()
	}
	return n
}
