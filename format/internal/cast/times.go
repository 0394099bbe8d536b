package cast

import (
	"fmt"
	"math"
	"time"

	"fletch/format/internal/flat"
	"fletch/internal/base/data/zerocopy"
	"fletch/internal/base/text/timetext"
)

// Instant is a time.Time as package batch has it, in one value.
type Instant struct {
	Sec  int64
	Nano int32 // from 0 to 999,999,999
	_    int32
}

// InstantBytes is the size of an Instant.
const InstantBytes = 16

// InstantOf returns the instant of a time.
func InstantOf(t time.Time) Instant { return Instant{Sec: t.Unix(), Nano: int32(t.Nanosecond())} }

// Time returns the instant in UTC.
func (v Instant) Time() time.Time { return time.Unix(v.Sec, int64(v.Nano)).UTC() }

// DaySeconds is the length of the unit of a Date.
const DaySeconds = 24 * 60 * 60

func toTimes(from Type) (Conversion, bool) {
	switch from.Kind {
	case Date:
		return Each(InstantBytes, func(v int32) Instant { return Instant{Sec: int64(v) * DaySeconds} }), true
	case Timestamp:
		nanos, units := from.Nanos, int64(time.Second)/from.Nanos
		return Conversion{Width: InstantBytes, Convert: func(dst, src *flat.Values, _ func(int, string)) {
			out := flat.Extend[Instant](dst, src.Len())
			for i, v := range zerocopy.Slice[int64](src.Fixed) {
				var sec int64
				switch units { // a constant divisor becomes a multiplication
				case 1e3:
					sec = v / 1e3
				case 1e6:
					sec = v / 1e6
				case 1e9:
					sec = v / 1e9
				default:
					sec = v / units
				}
				rest := v - sec*units
				if rest < 0 {
					sec, rest = sec-1, rest+units
				}
				out[i] = Instant{Sec: sec, Nano: int32(rest * nanos)}
			}
		}}, true
	}
	return Conversion{Width: InstantBytes}, from.Kind == Time
}

// toDates reads dates, and the timestamps at midnight and the strings that pandas and others write for them.
func toDates(from Type) (Conversion, bool) {
	switch from.Kind {
	case Date:
		return Conversion{Width: 4}, true
	case Text:
		return Conversion{Width: 4, Convert: parseDates}, true
	case Timestamp, Time:
		times, _ := toTimes(from)
		return times.Then(Conversion{Width: 4, Convert: midnights}), true
	}
	return Conversion{}, false
}

func parseDates(dst, src *flat.Values, bad func(int, string)) {
	out := flat.Extend[int32](dst, src.Len())
	var err error
	for i := range out {
		if out[i], err = timetext.ParseDate(src.String(i)); err != nil {
			bad(i, fmt.Sprintf("has the value %.60q, which is not a valid date: %v", src.String(i), err))
		}
	}
}

func midnights(dst, src *flat.Values, bad func(int, string)) {
	out := flat.Extend[int32](dst, src.Len())
	var err error
	for i, v := range zerocopy.Slice[Instant](src.Fixed) {
		if out[i], err = timetext.DateOf(v.Time()); err != nil {
			bad(i, fmt.Sprintf("has the value %s, which is not a valid date: %v", v.Time().Format(time.RFC3339Nano), err))
		}
	}
}

func toDurations(from Type) (Conversion, bool) {
	nanos := from.Nanos
	switch {
	case from.Kind != Duration:
		return Conversion{}, false
	case from.Width == 4: // 2^31 seconds fit
		return Each(8, func(v int32) int64 { return int64(v) * nanos }), true
	case nanos == 1:
		return Conversion{Width: 8}, true
	}
	least, most := math.MinInt64/nanos, math.MaxInt64/nanos
	return Conversion{Width: 8, Convert: func(dst, src *flat.Values, bad func(int, string)) {
		out := flat.Extend[int64](dst, src.Len())
		for i, v := range zerocopy.Slice[int64](src.Fixed) {
			if out[i] = v * nanos; v < least || v > most {
				bad(i, fmt.Sprintf("has the value %d in units of %s, which is more than a time.Duration can hold (%s)", v, time.Duration(nanos), time.Duration(math.MaxInt64)))
			}
		}
	}}, true
}
