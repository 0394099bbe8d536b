package zone

import (
	"math"
	"time"
)

// Coder turns times into the values of a batch, and back. It remembers the last zone, so only one goroutine may use
// it. The zero value is ready.
type Coder struct {
	at      address // of the last time that was encoded
	encoded *entry  // its zone
	decoded *entry  // the zone of the last time that was decoded
}

// zoned is the bit of the nanoseconds that marks a time with a Number.
const zoned = math.MinInt32

// HasNumber reports whether the nanoseconds of a time in a batch mark it as one with a Number. Those that a job's own
// batch has before 1970 may be negative too, but they are above -1e9.
func HasNumber(nano int32) bool { return nano < zoned/2 }

func numberIn(sec int64) Number { return Number(sec >> 32) }

// withUpper replaces the upper half of seconds.
func withUpper[U Number | int32](sec int64, upper U) int64 {
	return int64(upper)<<32 | sec&math.MaxUint32
}

// NumberOf returns the number of a time's zone.
func (c *Coder) NumberOf(t *time.Time) Number {
	at := address{t.Location(), int32(t.Unix() >> 32)}
	if at.location == time.UTC {
		return UTC
	}
	if at != c.at {
		c.encoded = find(*t, at)
		c.at = at
	}
	return c.encoded.number
}

// Encode returns the values of a time that is not in UTC.
func (c *Coder) Encode(t *time.Time) (sec int64, nano int32) {
	return withUpper(t.Unix(), c.NumberOf(t)), int32(t.Nanosecond()) | zoned
}

// Decode returns the time of values for which HasNumber is true.
func (c *Coder) Decode(sec int64, nano int32) time.Time {
	if c.decoded == nil || c.decoded.number != numberIn(sec) {
		c.decoded = numberIn(sec).entry()
	}
	if c.decoded == nil { // a job's own batch can have any values
		return time.Unix(sec, int64(nano)).UTC()
	}
	return time.Unix(withUpper(sec, c.decoded.era), int64(nano&^zoned)).In(c.decoded.location)
}
