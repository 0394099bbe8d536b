package batch

import (
	"time"
	"unsafe"

	"fletch/internal/base/data/zerocopy"
	"fletch/internal/base/data/zone"
)

// KeyZones handles what the bytes of a key leave out: the zones of its times. These are listed in the order in which
// the times are encoded. Where a list ends early, the remaining times are in UTC. Only one goroutine may use it.
type KeyZones struct {
	offset  uintptr
	decoder keyCode // the keyer's code, with a zoneCode for each time
	lister  keyCode // the same without the fields that have no times
	shape   timeShape
	coder   zone.Coder
	listed  []zone.Number // by lister
	pending []zone.Number // for decoder
	scratch []byte
}

// timeShape says where the times of a key are.
type timeShape struct {
	most      int       // how many there can be, unless they are unlimited
	unlimited bool      // some are in a slice or a map
	offsets   []uintptr // of those that are in the key's own memory
	indirect  bool      // there are others
}

// Zones returns nil if the keys have no times.
func (e *RowKeyer) Zones() *KeyZones {
	z := &KeyZones{offset: e.offset}
	if z.shape.add(e.code, e.offset, false); z.shape.most == 0 {
		return nil
	}
	z.decoder, z.lister = z.replaceTimes(e.code, false), z.replaceTimes(e.code, true)
	return z
}

// add adds the times of a value at an offset. If it is indirect, the value is not in the key's own memory.
func (s *timeShape) add(code keyCode, offset uintptr, indirect bool) {
	switch c := code.(type) {
	case timeCode:
		if s.most++; indirect {
			s.indirect = true
		} else {
			s.offsets = append(s.offsets, offset)
		}
	case structCode:
		for _, f := range c {
			s.add(f.code, offset+f.offset, indirect)
		}
	case arrayCode:
		for i := 0; i < c.n && hasTimes(c.element); i++ {
			s.add(c.element, offset+uintptr(i)*c.stride, indirect)
		}
	case optionalCode:
		s.add(c.value, offset, indirect)
	case pointerCode:
		s.add(c.value, 0, true)
	case convertedCode:
		s.add(c.code, 0, true)
	case sliceCode:
		s.unlimited = s.unlimited || hasTimes(c.element)
		s.add(c.element, 0, true)
	}
}

func hasTimes(code keyCode) bool {
	var s timeShape
	s.add(code, 0, true)
	return s.most > 0
}

// replaceTimes returns a code that has a zoneCode for each time. With only, it skips the fields without times.
func (z *KeyZones) replaceTimes(code keyCode, only bool) keyCode {
	switch c := code.(type) {
	case timeCode:
		return zoneCode{zones: z}
	case structCode:
		var fields structCode
		for _, f := range c {
			if !only || hasTimes(f.code) {
				fields = fields.with(z.replaceTimes(f.code, only), f.offset)
			}
		}
		return fields
	case arrayCode:
		c.element = z.replaceTimes(c.element, only)
		return c
	case optionalCode:
		c.value = z.replaceTimes(c.value, only)
		return c
	case pointerCode:
		c.value = z.replaceTimes(c.value, only)
		return c
	case convertedCode:
		c.code = z.replaceTimes(c.code, only)
		return c
	case sliceCode:
		c.element = z.replaceTimes(c.element, only)
		return c
	}
	return code
}

// Most returns how many times a key can have. It returns false if there is no limit.
func (z *KeyZones) Most() (times int, limited bool) { return z.shape.most, !z.shape.unlimited }

// AllUTC reports whether all times of n keys are in UTC.
func (z *KeyZones) AllUTC(first unsafe.Pointer, stride uintptr, n int) bool {
	if z.surelyUTC(first, stride, n) {
		return true
	}
	for i := range uintptr(n) {
		if len(z.Of(unsafe.Add(first, i*stride))) > 0 {
			return false
		}
	}
	return true
}

// surelyUTC reports whether it is quick to see that all times of n keys are in UTC.
func (z *KeyZones) surelyUTC(first unsafe.Pointer, stride uintptr, n int) bool {
	utc := time.UTC
	for _, offset := range z.shape.offsets {
		for i := range uintptr(n) {
			if (*time.Time)(unsafe.Add(first, offset+i*stride)).Location() != utc {
				return false
			}
		}
	}
	return !z.shape.indirect
}

// Of returns the zones of a key, which are valid until the next call. It returns none if all times are in UTC, or if z
// is nil.
func (z *KeyZones) Of(key unsafe.Pointer) []zone.Number {
	if z == nil || z.surelyUTC(key, 0, 1) {
		return nil
	}
	z.listed = z.listed[:0]
	z.scratch = z.lister.encode(z.scratch[:0], unsafe.Add(key, z.offset))
	n := len(z.listed)
	for n > 0 && z.listed[n-1] == zone.UTC {
		n--
	}
	return z.listed[:n]
}

// Decode is RowKeyer.DecodeAll for one key, whose times get the given zones. They do so before a codec sees them.
func (z *KeyZones) Decode(encoded string, zones []zone.Number, key unsafe.Pointer) {
	z.pending = zones
	z.decoder.decode(zerocopy.StringBytes(encoded), unsafe.Add(key, z.offset))
}

// zoneCode is a timeCode that decodes to the next pending zone. In place of encoding a time, it lists its zone.
type zoneCode struct {
	timeCode
	zones *KeyZones
}

func (c zoneCode) encode(dst []byte, p unsafe.Pointer) []byte {
	z := c.zones
	z.listed = append(z.listed, z.coder.NumberOf((*time.Time)(p)))
	return dst
}

func (c zoneCode) decode(src []byte, p unsafe.Pointer) []byte {
	src = c.timeCode.decode(src, p)
	if z, t := c.zones, (*time.Time)(p); len(z.pending) > 0 {
		*t = t.In(z.pending[0].Location())
		z.pending = z.pending[1:]
	}
	return src
}
