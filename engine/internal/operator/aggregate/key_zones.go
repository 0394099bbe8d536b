package aggregate

import (
	"reflect"
	"slices"
	"unsafe"

	"fletch/engine/exec"
	"fletch/engine/internal/hashtable"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/layout"
	"fletch/internal/base/data/zone"
)

// zoneField is where an aggregation keeps the zones of a key's times, which a normalised key lacks: after its
// accumulator. Of the records with a key, it keeps those zones that come first by zone.Compare. So the result does
// not depend on the order of the records, and records in UTC change nothing.
type zoneField struct {
	offset uintptr
	length int // of its array of zone.Numbers; zero if it is a slice
}

// withZones returns the type of an accumulator that is followed by the zones of its key.
func withZones(acc reflect.Type, zones *batch.KeyZones) (reflect.Type, *zoneField) {
	f, list := new(zoneField), reflect.TypeFor[[]zone.Number]()
	if most, limited := zones.Most(); limited {
		f.length, list = most, reflect.ArrayOf(most, list.Elem())
	}
	if f.length == 1 { // a plain column is faster than a list
		list = list.Elem()
	}
	both := reflect.StructOf([]reflect.StructField{{Name: "Acc", Type: acc}, {Name: "Zones", Type: list}})
	f.offset = both.Field(1).Offset
	return both, f
}

// of returns the zones after an accumulator.
func (f *zoneField) of(acc unsafe.Pointer) []zone.Number {
	if f.length == 0 {
		return *(*[]zone.Number)(unsafe.Add(acc, f.offset))
	}
	return unsafe.Slice((*zone.Number)(unsafe.Add(acc, f.offset)), f.length)
}

// any reports whether one of n accumulators has a zone. It returns false if f is nil.
func (f *zoneField) any(accs layout.Values, n int) bool {
	for i := 0; f != nil && i < n; i++ {
		if anyZone(f.of(accs.At(i))) {
			return true
		}
	}
	return false
}

// offer copies zones to an accumulator if they come before those that it has.
func (f *zoneField) offer(acc unsafe.Pointer, zones []zone.Number) {
	switch own := f.of(acc); {
	case !comesFirst(zones, own):
	case f.length == 0:
		*(*[]zone.Number)(unsafe.Add(acc, f.offset)) = slices.Clone(zones)
	default:
		clear(own[copy(own, zones):])
	}
}

// comesFirst compares two lists of zones. Beyond its end, a list has UTC, which comes last.
func comesFirst(a, b []zone.Number) bool {
	for i, n := range a {
		other := zone.UTC
		if i < len(b) {
			other = b[i]
		}
		if n != other {
			return zone.Compare(n, other) < 0
		}
	}
	return false
}

// anyZone reports whether a list has another zone than UTC.
func anyZone(zones []zone.Number) bool {
	for _, n := range zones {
		if n != zone.UTC {
			return true
		}
	}
	return false
}

// MergeZones merges the zones of the keys of two values of Keyed.Zoned. It does nothing if keys have no times.
func (x *Keyed) MergeZones(into, from unsafe.Pointer) {
	if x.zones != nil {
		x.zones.offer(into, x.zones.of(from))
	}
}

// keepZones precedes the first accumulator with a zone. Until then, a table has no room for zones, so keys in UTC take
// no more memory than other keys.
func (g *aggregator) keepZones() {
	g.task.AbortOn(g.spill())
	g.table.Release()
	g.newTable(g.keyed.Zoned, &g.keyed.aggregatingZoned)
	g.zoned = true
}

// mergeZones is MergeZones for a folding of accumulators.
func (g *aggregator) mergeZones(f *Folding) {
	for i := 0; g.zoned && i < len(f.Fresh); i++ {
		g.keyed.MergeZones(f.Acc(i), f.Value(i))
	}
}

// checkZones precedes the use of n records.
func (c *combiner) checkZones(recs layout.Values, n int) {
	if c.zones != nil && !c.zoned && !c.zones.AllUTC(recs.First, recs.Stride, n) {
		c.keepZones()
	}
}

// keepZones is like that of an aggregator.
func (c *combiner) keepZones() {
	if c.table.Len() > 0 {
		c.task.AbortOn(c.Empty(true))
	}
	c.table.Release()
	if c.codes != nil { // the caches have places in the old table
		c.codes.release()
	}
	c.codes, c.entries = nil, nil
	x := c.keyed
	c.spare = &x.combiningZoned
	c.table = hashtable.Reuse(x.Zoned, c.spare, c.task.Share, hashtable.Combining)
	c.task.AtEnd(c.table.Release)
	c.acc = layout.Of(x.Zoned)
	c.pointed = newPointedBytes(c.task, x, x.Zoned)
	c.zoned = true
}

// addZones offers the zones of the keys of a folding's records to their accumulators. It precedes Fold.Add, which may
// send these.
func (c *combiner) addZones(f *Folding) {
	for i := 0; c.zoned && i < len(f.Fresh); i++ {
		c.addZonesOf(f.Acc(i), f.Value(i))
	}
}

// addZonesOf is addZones for one value.
func (c *combiner) addZonesOf(acc, value unsafe.Pointer) {
	if c.zoned {
		c.keyed.zones.offer(acc, c.zones.Of(unsafe.Add(value, -int(c.keyed.Value.Offset))))
	}
}

// KeyDecoder stores the keys of an aggregation in its results, with their zones. Only one goroutine may use it.
type KeyDecoder struct {
	keyed *Keyed
	keyer *batch.RowKeyer
	zones *batch.KeyZones // nil if keys have no zones
}

// NewKeyDecoder returns the decoder for a task whose accumulators are of Keyed.Zoned, or else of Keyed.Acc.
func NewKeyDecoder(t *exec.Task, x *Keyed, zoned bool) *KeyDecoder {
	d := &KeyDecoder{keyed: x, keyer: Form(t, &x.OutKeyer)}
	if zoned {
		d.zones = d.keyer.Zones()
	}
	return d
}

// Decode decodes normalised keys to adjacent results, whose keys are zero. Each has its accumulator in accs.
func (d *KeyDecoder) Decode(keys []string, accs []unsafe.Pointer, first unsafe.Pointer) {
	results := d.keyed.Out.Values(first)
	if d.zones == nil || !slices.ContainsFunc(accs[:len(keys)], d.hasZones) {
		for from, some := range hashtable.Warmed(keys) {
			d.keyer.DecodeAll(some, results.At(from), results.Stride)
		}
		return
	}
	for i, key := range keys {
		d.zones.Decode(key, d.keyed.zones.of(accs[i]), results.At(i))
	}
}

func (d *KeyDecoder) hasZones(acc unsafe.Pointer) bool { return anyZone(d.keyed.zones.of(acc)) }
