package zone

import (
	"cmp"
	"hash/crc32"
	"hash/fnv"
	"sync"
	"time"
)

// Number stands for a zone in this process, together with an era: the upper half of a time's seconds, whose place it
// takes. It is a hash of their definition, unless another definition had that hash first. So equal rows almost always
// have equal bytes in all processes.
type Number uint32

// UTC is the number of time.UTC, in every era.
const UTC Number = 0

// entry is what a Number stands for. It never changes.
type entry struct {
	number     Number
	era        int32
	location   *time.Location
	definition string
	identity   string // see Digest
}

// table has each zone that the process has seen. It never forgets one, because any batch may have its number.
var table struct {
	sync.Mutex            // is held to add an entry
	size         int      // of byNumber
	byNumber     sync.Map // of Number to *entry
	byDefinition sync.Map // of string to *entry
}

// intern returns the entry of a definition, which is that of a location in an era.
func intern(definition string, location *time.Location, era int32, identity string) *entry {
	table.Lock()
	defer table.Unlock()
	if e := entryOf(definition); e != nil {
		return e
	}
	e := &entry{era: era, location: location, definition: definition, identity: identity}
	e.number = Number(crc32.ChecksumIEEE([]byte(definition)))
	for e.number == UTC || e.number.entry() != nil {
		e.number++
	}
	table.byNumber.Store(e.number, e)
	table.byDefinition.Store(definition, e)
	table.size++
	return e
}

// entryOf returns nil if the process has not seen a definition.
func entryOf(definition string) *entry { return load(&table.byDefinition, definition) }

// entry returns nil for UTC, and for a number that the process has not given out.
func (n Number) entry() *entry { return load(&table.byNumber, n) }

func load[K comparable](entries *sync.Map, key K) *entry {
	if e, ok := entries.Load(key); ok {
		return e.(*entry)
	}
	return nil
}

// Location returns the zone. Equal zones have the same pointer.
func (n Number) Location() *time.Location {
	if n == UTC {
		return time.UTC
	}
	return n.entry().location
}

// Compare orders zones by their names, and then by their rules. UTC comes last. Of equal instants, an aggregation
// keeps the one whose zone comes first.
func Compare(a, b Number) int {
	switch {
	case a == b:
		return 0
	case a == UTC:
		return 1
	case b == UTC:
		return -1
	}
	x, y := a.entry(), b.entry()
	return cmp.Or(cmp.Compare(x.identity, y.identity), cmp.Compare(x.definition, y.definition))
}

// Digest returns a hash of the names of some zones, and of the offsets of the fixed ones. It is the same on machines
// with different time zone databases.
func Digest(zones []Number) uint64 {
	h := fnv.New64a()
	for _, n := range zones {
		if n != UTC {
			h.Write([]byte(n.entry().identity))
		}
		h.Write([]byte{0})
	}
	return h.Sum64()
}

// These caches spare defining a location again.
var (
	byAddress sync.Map // of address to *entry
	addresses int      // about the size of byAddress; the table's lock guards it
	byOffset  sync.Map // of fixedZone to *entry, because time.Parse makes a new location for each value
)

type address struct {
	location *time.Location
	era      int32
}

// spareAddresses is how many more locations than zones byAddress keeps alive. A job may load one for each record.
const spareAddresses = 256

// find returns the entry of a time that is not in UTC.
func find(t time.Time, at address) *entry {
	e := load(&byAddress, at)
	if e != nil {
		return e
	}
	if fixed, ok := fixedZoneOf(t, at.era); ok {
		if e = load(&byOffset, fixed); e == nil {
			e = define(t, at.era)
			byOffset.Store(fixed, e)
		}
		if e.location != at.location {
			return e
		}
	} else {
		e = define(t, at.era)
	}
	table.Lock()
	defer table.Unlock()
	if addresses++; addresses > table.size+spareAddresses {
		byAddress.Clear()
		addresses = 1
	}
	byAddress.Store(at, e)
	return e
}
