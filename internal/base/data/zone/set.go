package zone

import (
	"encoding/binary"
	"maps"
	"math/bits"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/internal/base/data/zerocopy"
)

// Set is some zones other than UTC. The zero value is empty.
type Set map[Number]struct{}

// AddBatch adds the zones of a batch.
func (s *Set) AddBatch(rec arrow.Record) { walkBatch(rec, 0, int(rec.NumRows()), s.addColumn) }

// AddRows adds the zones of some rows of a batch.
func (s *Set) AddRows(rec arrow.Record, rows []uint32) {
	for _, row := range rows {
		walkBatch(rec, int(row), int(row)+1, s.addColumn)
	}
}

func (s *Set) addColumn(c column) {
	if c.inUTC() {
		return
	}
	last := UTC
	for i := range c.len() {
		n := c.at(i)
		if n == last {
			continue
		}
		last = n
		if _, has := (*s)[n]; !has && n.entry() != nil { // a file that another program has changed can have any values
			s.Add(n)
		}
	}
}

// Add adds a zone.
func (s *Set) Add(n Number) {
	if *s == nil {
		*s = Set{}
	}
	(*s)[n] = struct{}{}
}

// AddNew adds the zones of another set, and returns those that are new.
func (s *Set) AddNew(other Set) (fresh Set) {
	for n := range other {
		if _, ok := (*s)[n]; !ok {
			s.Add(n)
			fresh.Add(n)
		}
	}
	return fresh
}

// Contains reports whether s has all zones of another set.
func (s Set) Contains(other Set) bool {
	for n := range other {
		if _, ok := s[n]; !ok {
			return false
		}
	}
	return true
}

// AppendDefinitions appends the numbers and definitions of the zones, for Renumbering.Learn.
func (s Set) AppendDefinitions(dst []byte) []byte {
	dst = binary.AppendUvarint(dst, uint64(len(s)))
	for _, n := range slices.Sorted(maps.Keys(s)) {
		dst = appendBytes(binary.AppendUvarint(dst, uint64(n)), n.Definition())
	}
	return dst
}

// DefinitionBytes returns how many bytes AppendDefinitions appends.
func (s Set) DefinitionBytes() int {
	varint := func(v int) int { return (bits.Len(uint(v)|1) + 6) / 7 }
	size := varint(len(s))
	for n := range s {
		length := len(n.Definition())
		size += varint(int(n)) + varint(length) + length
	}
	return size
}

// Renumbering maps the numbers of another process to those of this one, where they differ. That is rare: see Number.
// The zero value is empty.
type Renumbering map[Number]Number

// Learn reads what Set.AppendDefinitions has appended, and returns the bytes after it. A definition replaces an
// earlier one with its number.
func (r *Renumbering) Learn(definitions []byte) (rest []byte, err error) {
	p := parser{rest: definitions}
	for count := p.uvarint(); count > 0 && !p.failed; count-- {
		theirs := Number(p.uvarint())
		ours, err := Parse(zerocopy.String(p.bytes()))
		if err != nil {
			return nil, err
		}
		r.set(theirs, ours)
	}
	if p.failed {
		return nil, errDefinition
	}
	return p.rest, nil
}

func (r *Renumbering) set(theirs, ours Number) {
	switch {
	case theirs == ours:
		delete(*r, theirs)
	case *r == nil:
		*r = Renumbering{theirs: ours}
	default:
		(*r)[theirs] = ours
	}
}

func (r Renumbering) of(theirs Number) Number {
	if ours, ok := r[theirs]; ok {
		return ours
	}
	return theirs
}

// Apply returns a batch of another process with the numbers of this one. The memory of rec must be the garbage
// collector's.
func (r Renumbering) Apply(rec arrow.Record) arrow.Record {
	if len(r) == 0 {
		return rec
	}
	return rewrite(rec, func(c column) {
		for i, n := range c.numbers {
			c.numbers[i] = r.of(n)
		}
		for i, nano := range c.nano {
			if HasNumber(nano) {
				c.sec[i] = withUpper(c.sec[i], r.of(c.at(i)))
			}
		}
	})
}
