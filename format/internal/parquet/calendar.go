package parquet

import (
	"encoding/binary"
	"fmt"
	"sync"
	"time"

	"fletch/format/internal/flat"
	"fletch/internal/base/data/zerocopy"
	"fletch/internal/base/text/timetext"
)

// HybridCalendar is the calendar of java.util, which is Julian before 15 October 1582. Spark calls it legacy. Parquet and Go are
// Gregorian at all times, so the same number stands for another date. Decoders rebase the values: they keep the date and the time of day.
//
// Timestamps differ until 1900, because java.util gives a zone its present standard offset before that year, and not its historical one.
type HybridCalendar struct {
	zoneName string         // of the writer; UTC if the file does not name it
	zone     *time.Location // nil until a timestamp needs it
	standard int64          // the present offset of the zone in seconds, without daylight saving time
	load     sync.Once      // tasks share a footer
	err      error          // of loading the zone
}

const (
	daySeconds = 24 * 60 * 60
	// The calendars agree from this day, and the zones from this second. Both count from 1970.
	firstGregorianDay = -141_427
	year1900          = -2_208_988_800
	// julianDay1970 is the day of 1 January 1970 in an INT96.
	julianDay1970 = 2_440_588
)

// Int96Time returns the time that an INT96 stands for.
func Int96Time(v [12]byte) time.Time {
	nanos, day := int64(binary.LittleEndian.Uint64(v[:])), int64(int32(binary.LittleEndian.Uint32(v[8:])))
	return time.Unix((day-julianDay1970)*daySeconds, nanos)
}

// Rebases reports whether decoders may change a value of an INT32 or INT64 column that has a Calendar. Rebasing does not keep the order
// of such values, so statistics with such a minimum bound nothing.
func (n *Node) Rebases(stored int64) bool {
	if n.Type == Int32 {
		return stored < firstGregorianDay
	}
	return stored < year1900*(1e9/n.Logical.Nanos)
}

// rebased decodes a column that has a HybridCalendar.
type rebased struct {
	stored Decoder
	column *Node
}

func (d *rebased) Decode(dst *flat.Values, n, most int) (int, error) {
	before := len(dst.Fixed)
	n, err := d.stored.Decode(dst, n, most)
	if err != nil {
		return n, err
	}
	switch added := dst.Fixed[before:]; d.column.Type {
	case Int32:
		days := zerocopy.Slice[int32](added)
		for i, day := range days {
			days[i] += int32(julianShift(int64(day)))
		}
	case Int64:
		err = d.timestamps(zerocopy.Slice[int64](added))
	default:
		err = d.int96s(zerocopy.Slice[[12]byte](added))
	}
	return n, err
}

func (d *rebased) timestamps(values []int64) error {
	units := 1e9 / d.column.Logical.Nanos
	for i, v := range values {
		if v >= year1900*units {
			continue
		}
		shift, err := d.column.Calendar.shift(floorDiv(v, units))
		if err != nil {
			return err
		}
		values[i] += shift * units
	}
	return nil
}

func (d *rebased) int96s(values [][12]byte) error {
	for i, v := range values {
		t := Int96Time(v)
		if t.Unix() >= year1900 {
			continue
		}
		shift, err := d.column.Calendar.shift(t.Unix())
		if err != nil {
			return err
		}
		second := t.Unix() + shift
		day := floorDiv(second, daySeconds)
		binary.LittleEndian.PutUint64(values[i][:], uint64((second-day*daySeconds)*1e9+int64(t.Nanosecond())))
		binary.LittleEndian.PutUint32(values[i][8:], uint32(day+julianDay1970))
	}
	return nil
}

// julianShift returns how many days rebasing adds to a day. A 29 February that the Gregorian calendar lacks becomes 1 March.
func julianShift(day int64) int64 {
	if day >= firstGregorianDay {
		return 0
	}
	const year0 = -719_470 // the Julian 1 March, so that a leap day is the last of its year
	year := floorDiv(4*(day-year0)+3, 4*365+1)
	return 2 - floorDiv(year, 100) + floorDiv(year, 400)
}

// shift returns how many seconds rebasing adds to a second before 1900.
func (c *HybridCalendar) shift(second int64) (int64, error) {
	if c.load.Do(func() { c.err = c.loadZone() }); c.err != nil {
		return 0, c.err
	}
	local := second + c.standard
	local += julianShift(floorDiv(local, daySeconds)) * daySeconds
	t := time.Unix(local, 0).UTC()
	return time.Date(t.Year(), t.Month(), t.Day(), t.Hour(), t.Minute(), t.Second(), 0, c.zone).Unix() - second, nil
}

func (c *HybridCalendar) loadZone() error {
	zone, known := timetext.JavaZone(c.zoneName)
	if !known {
		return fmt.Errorf("timestamps before 1900 are in Spark's legacy calendar and the time zone %.60q, which this machine does not know: "+
			"install tzdata, or write the file again with the rebase mode CORRECTED", c.zoneName)
	}
	const future = 2100 // after all announced changes
	_, january := time.Date(future, time.January, 1, 0, 0, 0, 0, zone).Zone()
	_, july := time.Date(future, time.July, 1, 0, 0, 0, 0, zone).Zone()
	c.zone, c.standard = zone, int64(min(january, july))
	return nil
}

func floorDiv(a, b int64) int64 {
	if a%b < 0 {
		return a/b - 1
	}
	return a / b
}
