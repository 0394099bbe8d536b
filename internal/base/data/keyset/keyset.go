// Package keyset summarises the keys of one input of a join, so that records of the other input that can't match are dropped early: before
// the shuffle, or in the reader before their other columns are decoded.
package keyset

import (
	"math"
	"math/bits"
	"sync/atomic"
)

// Set is a bitmap of integers. It may report integers that were not added, but never misses one.
//
// Neighbouring integers have neighbouring bits, because keys often come in order. Each aligned range of as many integers as there are bits
// is rotated by another amount, so the set is exact within such a range, and keys with a large stride don't collide.
type Set struct {
	// Min and Max are the bounds of the integers. Min is greater than Max if there are none.
	Min, Max int64
	words    []uint64
	log      uint // of the number of bits
}

// New returns an empty set with 2^log bits. Log is at least 6.
func New(log uint) *Set {
	return &Set{Min: math.MaxInt64, Max: math.MinInt64, words: make([]uint64, 1<<(log-6)), log: log}
}

// Bytes returns the memory of a set with 2^log bits.
func Bytes(log uint) int64 { return 1 << (log - 3) }

func (s *Set) bit(key int64) (word int, bit uint64) {
	at := uint64(key) + uint64(key>>(s.log&63))*0x9e3779b97f4a7c15>>24
	return int(at>>6) & (len(s.words) - 1), at & 63
}

// Add adds integers. Several goroutines may call it at a time, but no other method meanwhile.
func (s *Set) Add(keys ...int64) {
	lowest, highest := int64(math.MaxInt64), int64(math.MinInt64)
	for _, key := range keys {
		lowest, highest = min(lowest, key), max(highest, key)
		if word, bit := s.bit(key); atomic.LoadUint64(&s.words[word])>>bit&1 == 0 { // a write takes the cache line from the other cores
			atomic.OrUint64(&s.words[word], 1<<bit)
		}
	}
	for old := atomic.LoadInt64(&s.Min); lowest < old && !atomic.CompareAndSwapInt64(&s.Min, old, lowest); {
		old = atomic.LoadInt64(&s.Min)
	}
	for old := atomic.LoadInt64(&s.Max); highest > old && !atomic.CompareAndSwapInt64(&s.Max, old, highest); {
		old = atomic.LoadInt64(&s.Max)
	}
}

// Has returns 1 if the integer may have been added, and otherwise 0. A number lets callers select rows without a branch. It does not look
// at Min and Max.
func (s *Set) Has(key int64) uint8 {
	word, bit := s.bit(key)
	return uint8(s.words[word] >> bit & 1)
}

// Select moves the rows whose keys are within the bounds, and may have been added, to the front, and returns them. There is a key for each row.
func Select[K int32 | int64](s *Set, keys []K, rows []uint32) []uint32 {
	kept, lowest, span := 0, s.Min, uint64(s.Max-s.Min)
	if s.Min>>(s.log&63) != s.Max>>(s.log&63) {
		for i, key := range keys[:len(rows)] {
			rows[kept] = rows[i]
			if int64(key) >= s.Min && int64(key) <= s.Max {
				kept += int(s.Has(int64(key)))
			}
		}
		return rows[:kept]
	}
	word, bit := s.bit(lowest) // all keys are rotated by the same amount
	words, first := s.words, uint64(word)<<6|bit
	for i, key := range keys[:len(rows)] {
		distance := uint64(int64(key) - lowest)
		at := first + distance
		has := words[at>>6&uint64(len(words)-1)] >> (at & 63) & 1
		_, beyond := bits.Sub64(span, distance, 0)
		rows[kept] = rows[i]
		kept += int(has &^ beyond)
	}
	return rows[:kept]
}
