package mergesort

import (
	"bytes"
	"cmp"
)

const (
	// fewDescents is the number of descents up to which merging the sorted runs between them beats a radix sort.
	fewDescents = 3
	// maxInserted is the number of rows up to which an insertion sort beats merging.
	maxInserted = 16
)

// descents counts the rows that belong before their predecessors. It stops once these are neither few nor all rows.
func (s *Sorter) descents(rows []Row) (n int) {
	for i := 1; i < len(rows) && (n <= fewDescents || n == i-1); i++ {
		a, b := rows[i], rows[i-1]
		if a.Prefix < b.Prefix || a.Prefix == b.Prefix && s.tailBefore(a, b, 0) {
			n++
		}
	}
	s.progress(len(rows))
	return n
}

// compared sorts rows whose tails have the same bytes before depth. It is a stable merge sort, which leaves halves alone
// that are in order already.
func (s *Sorter) compared(rows []Row, depth int) {
	if len(rows) <= maxInserted {
		s.insert(rows, depth)
		return
	}
	middle := len(rows) / 2
	s.compared(rows[:middle], depth)
	s.compared(rows[middle:], depth)
	if a, b := rows[middle], rows[middle-1]; a.Prefix < b.Prefix || a.Prefix == b.Prefix && s.tailBefore(a, b, depth) {
		s.merge(rows, middle, depth)
	}
	s.progress(len(rows))
}

func (s *Sorter) insert(rows []Row, depth int) {
	for i := 1; i < len(rows); i++ {
		a, k := rows[i], i
		for ; k > 0; k-- {
			b := rows[k-1]
			if a.Prefix > b.Prefix || a.Prefix == b.Prefix && !s.tailBefore(a, b, depth) {
				break
			}
			rows[k] = b
		}
		rows[k] = a
	}
}

// merge merges the sorted rows before middle with those from middle on.
func (s *Sorter) merge(rows []Row, middle, depth int) {
	left := append(s.Scratch[:0], rows[:middle]...)
	to, i, k := 0, 0, middle
	for ; i < len(left) && k < len(rows); to++ {
		if a, b := rows[k], left[i]; a.Prefix < b.Prefix || a.Prefix == b.Prefix && s.tailBefore(a, b, depth) {
			rows[to] = a
			k++
		} else {
			rows[to] = b
			i++
		}
	}
	copy(rows[to:], left[i:])
}

// tailBefore reports whether a belongs before b, if their prefixes and their tails before depth are equal. The callers
// compare the prefixes themselves, because that settles most comparisons without a call.
func (s *Sorter) tailBefore(a, b Row, depth int) bool {
	if s.Tail == nil {
		return false
	}
	s.progress(1)
	// If both tails end before depth, one may have more zeroes than the other.
	x, y := s.Tail(a.At), s.Tail(b.At)
	return cmp.Or(bytes.Compare(x[min(depth, len(x)):], y[min(depth, len(y)):]), len(x)-len(y)) < 0
}
