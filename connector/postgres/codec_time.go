package postgres

import (
	"errors"
	"fmt"
	"math"
	"reflect"
	"time"

	"fletch/engine"
)

// PostgreSQL counts days and microseconds from 2000-01-01. The least and the greatest integer are the infinities.
const (
	epochDays    = 10957
	daySeconds   = 24 * 60 * 60
	epochSeconds = epochDays * daySeconds

	// Dates and timestamps begin in 4714 BC. These are the first days after their ranges.
	firstDay, dateEnd, timestampEnd = -2451545, 2145031949, 106751983
)

var (
	dateType = reflect.TypeFor[engine.Date]()
	timeType = reflect.TypeFor[time.Time]()

	errInfinite = errors.New("a value is infinite, which Go's type can't hold: leave it out with a condition, or replace it in a query")
)

// timeAt returns the address of a time.Time. Passing it by value would allocate.
func timeAt(v reflect.Value) *time.Time {
	t, _ := reflect.TypeAssert[*time.Time](v.Addr())
	return t
}

func dateCodec(g reflect.Type) codec {
	return fixed(4, func(days int64, to reflect.Value) error {
		switch {
		case days == math.MinInt32 || days == math.MaxInt32:
			return errInfinite
		case g == dateType:
			to.SetInt(days + epochDays)
		default:
			*timeAt(to) = time.Unix(days*daySeconds+epochSeconds, 0).UTC()
		}
		return nil
	}, func(from reflect.Value) (days int64, err error) {
		if g == dateType {
			days = from.Int() - epochDays
		} else if t := timeAt(from); t.Unix()%daySeconds == 0 && t.Nanosecond() == 0 {
			days = t.Unix()/daySeconds - epochDays
		} else {
			return 0, fmt.Errorf("the time %v is not midnight in UTC: convert it with engine.DateOf", t)
		}
		if days < firstDay || days >= dateEnd {
			return 0, outOfRange(from)
		}
		return days, nil
	})
}

// timestampCodec is for timestamps with a number of decimal places, or -1 for all six. One without a zone is in UTC.
func timestampCodec(places int32) codec {
	unit := time.Microsecond
	if places >= 0 {
		unit = time.Duration(math.Pow10(9 - int(min(places, 6))))
	}
	return fixed(8, func(micros int64, to reflect.Value) error {
		if micros == math.MinInt64 || micros == math.MaxInt64 {
			return errInfinite
		}
		*timeAt(to) = time.Unix(micros/1e6+epochSeconds, micros%1e6*1e3).UTC()
		return nil
	}, func(from reflect.Value) (int64, error) {
		t := timeAt(from)
		seconds := t.Unix() - epochSeconds
		switch {
		case seconds < firstDay*daySeconds || seconds >= timestampEnd*daySeconds:
			return 0, outOfRange(t)
		case time.Duration(t.Nanosecond())%unit != 0:
			return 0, fmt.Errorf("the time %v is more precise than the column: truncate it to a multiple of %v", t, unit)
		}
		return seconds*1e6 + int64(t.Nanosecond()/1e3), nil
	})
}
