// Package mergesort has the algorithms of an external merge sort. A Sorter sorts rows in memory by the bytes of their keys,
// Lists merges sorted lists of rows, and a Merger merges sorted runs of records. The package does not know where records are,
// or how much memory there is: package spill writes runs and decides how many of them are merged at a time.
package mergesort

import (
	"bytes"
	"encoding/binary"
	"slices"
)

// Row is a row by the first bytes of its key. The rest of the key stays where it is, as most keys differ before that.
type Row struct {
	Prefix uint64 // of the key: see Prefix
	At     uint64 // which row it is; of rows with equal keys, the one with the smaller number comes first
}

const (
	// RowBytes is the size of a Row.
	RowBytes = 16
	// PrefixBytes is how many bytes of a key are in its prefix.
	PrefixBytes = 8
)

// Prefix returns the first eight bytes of a key as a number, with zeroes after the end of a shorter key. If the prefixes of two
// keys differ, the smaller prefix belongs to the smaller key.
func Prefix(key []byte) uint64 {
	if len(key) >= PrefixBytes {
		return binary.BigEndian.Uint64(key)
	}
	var padded [PrefixBytes]byte
	copy(padded[:], key)
	return binary.BigEndian.Uint64(padded[:])
}

// Sorter sorts rows by key, and rows with equal keys by At. It sorts by the upper half of the prefix first, with a radix sort
// from the least significant byte, as that tells most keys apart. It compares small groups that are still equal. If many rows
// share their whole prefix, it sorts them by the next eight bytes of their keys, and so on (McIlroy, Bostic, McIlroy:
// Engineering Radix Sort, 1993, with words instead of bytes).
//
// For example, take a million keys such as "user/0000123". The radix sort cannot tell "user" from "user", nor the lower halves
// "/000" of the prefixes. So all rows are sorted by the word "0123\0\0\0\0" that follows.
type Sorter struct {
	// Tail returns the bytes of a row's key after its prefix. It is nil if no key is longer than that.
	Tail func(at uint64) []byte
	// Pause is called now and then.
	Pause func()
	// Scratch is memory that the sorter may overwrite. It grows to the number of rows.
	Scratch []Row

	moved int // rows since the last call of Pause
}

const (
	// maxCompared is the number of rows up to which comparing is faster than counting.
	maxCompared = 96
	// maxDepth is how many bytes after the prefix counting looks at; after that, rows are compared. Each word is a level of
	// recursion.
	maxDepth = 64 * PrefixBytes
	// pauseRows is how many rows are moved between two calls of Pause.
	pauseRows = 1 << 16
)

// Sort sorts rows that are in the order of At. It takes linear time if they are sorted already, in either direction, or
// consist of a few sorted runs.
func (s *Sorter) Sort(rows []Row) {
	descents := s.descents(rows)
	if descents == 0 {
		return
	}
	if cap(s.Scratch) < len(rows) {
		s.Scratch = make([]Row, len(rows))
	}
	switch {
	case descents == len(rows)-1:
		slices.Reverse(rows)
	case descents <= fewDescents:
		s.compared(rows, 0)
	default:
		s.sortWord(rows, 0)
	}
}

// sortWord sorts rows whose tails have the same bytes before depth. Their Prefix is the word before that.
func (s *Sorter) sortWord(rows []Row, depth int) {
	if len(rows) <= maxCompared {
		s.compared(rows, depth)
		return
	}
	s.radix(rows, 32)
	s.groups(rows, 32, func(group []Row) {
		if len(group) <= maxCompared {
			s.compared(group, depth)
			return
		}
		s.radix(group, 0)
		s.groups(group, 0, func(equal []Row) { s.sortRest(equal, depth) })
	})
}

// groups calls f for each group of several rows whose prefixes are equal from bit shift on.
func (s *Sorter) groups(rows []Row, shift uint, f func([]Row)) {
	for lo := 0; lo < len(rows); {
		first := rows[lo].Prefix >> (shift & 63)
		hi := lo + 1
		for hi < len(rows) && rows[hi].Prefix>>(shift&63) == first {
			hi++
		}
		if hi-lo > 1 {
			f(rows[lo:hi])
		}
		lo = hi
	}
}

// sortRest sorts rows with equal prefixes, whose tails have the same bytes before depth, by the bytes that follow.
func (s *Sorter) sortRest(rows []Row, depth int) {
	if s.Tail == nil {
		return // the keys are equal, and the rows still in the order of At
	}
	if len(rows) <= maxCompared || depth >= maxDepth {
		s.compared(rows, depth)
		return
	}
	depth += s.shared(rows, depth)
	// The keys that end here come first. They differ in their number of zeroes. The others are sorted by their next word.
	longer, ended := s.Scratch[:0], 0
	for _, row := range rows {
		if tail := s.Tail(row.At); len(tail) > depth {
			longer = append(longer, Row{Prefix(tail[depth:]), row.At})
		} else {
			rows[ended] = row
			ended++
		}
	}
	word, rest := rows[0].Prefix, rows[ended:]
	copy(rest, longer)
	s.compared(rows[:ended], depth)
	s.sortWord(rest, depth+PrefixBytes)
	for i := range rest {
		rest[i].Prefix = word
	}
}

// shared returns how many bytes from depth on are the same in the tails of all rows. Each tail is a cache miss, so one pass over a
// long prefix, such as that of URLs, is much faster than a pass for each of its words.
func (s *Sorter) shared(rows []Row, depth int) int {
	rest := func(row Row) []byte {
		tail := s.Tail(row.At)
		return tail[min(depth, len(tail)):]
	}
	prefix := rest(rows[0])
	prefix = prefix[:len(prefix)&^(PrefixBytes-1)]
	for i := 1; i < len(rows) && len(prefix) > 0; i++ {
		for tail := rest(rows[i]); !bytes.HasPrefix(tail, prefix); {
			prefix = prefix[:len(prefix)-PrefixBytes]
		}
	}
	return len(prefix)
}

// radix sorts rows by the 32 bits of their prefixes from bit shift on. Rows that are equal there keep their order. After an
// odd number of passes the result is in Scratch, and copied back.
func (s *Sorter) radix(rows []Row, shift uint) {
	first := uint32(rows[0].Prefix >> (shift & 63))
	if !slices.ContainsFunc(rows, func(r Row) bool { return uint32(r.Prefix>>(shift&63)) != first }) {
		return
	}
	var counts [4][256]uint32
	for i := range rows {
		w := uint32(rows[i].Prefix >> (shift & 63))
		counts[0][byte(w)]++
		counts[1][byte(w>>8)]++
		counts[2][byte(w>>16)]++
		counts[3][w>>24]++
	}
	from, to := rows, s.Scratch[:len(rows)]
	for digit := range counts {
		if s.pass(&counts[digit], from, to, shift+uint(8*digit)) {
			from, to = to, from
		}
	}
	if &from[0] != &rows[0] {
		copy(rows, from)
	}
}

// pass distributes rows by one byte. It returns false, and moves nothing, if they all have the same byte there.
func (s *Sorter) pass(count *[256]uint32, from, to []Row, shift uint) bool {
	s.progress(len(from))
	if int(count[byte(from[0].Prefix>>(shift&63))]) == len(from) {
		return false
	}
	sum := uint32(0)
	for i, n := range count {
		count[i] = sum
		sum += n
	}
	for _, row := range from {
		place := &count[byte(row.Prefix>>(shift&63))]
		to[*place] = row
		*place++
	}
	return true
}

func (s *Sorter) progress(rows int) {
	if s.moved += rows; s.moved >= pauseRows {
		s.moved = 0
		s.Pause()
	}
}
