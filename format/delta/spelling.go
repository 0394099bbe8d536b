package delta

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"fletch/format/internal/cast"
	"fletch/format/internal/table"
)

// spelling has the choices in which versions of Spark differ when they write partition values. Most versions compare
// these values as text in a dynamic overwrite, and keep the rows of a partition that is spelled otherwise.
type spelling struct {
	zone      *time.Location // timestamps are local times there; nil: they are in UTC, and say so
	exponents bool           // for decimals with more than maxPlainPlaces up to their first digit
}

const maxPlainPlaces = 6

// set gives a new file a partition value.
func (s spelling) set(add *addRecord, f *table.Field, v table.Value) {
	name := f.Stored[0]
	if v == nil {
		add.PartitionValues[name] = nil
		return
	}
	text := textOf(f, v)
	if local, ok := s.localTime(f, v); ok {
		add.Tags = orEmpty(add.Tags)
		add.Tags[timeTag+name], text = new(text), local
	} else if f.Kind == table.Decimal && s.exponents {
		text = javaDecimal(f, v)
	}
	add.PartitionValues[name] = &text
}

// localTime returns false for a time that Spark would not get back from its text, as in an hour that is repeated.
func (s spelling) localTime(f *table.Field, v table.Value) (string, bool) {
	if !isInstant(f) || s.zone == nil {
		return "", false
	}
	t := f.Time(v)
	local := t.Add(offsetAt(t, s.zone))
	first, _ := instants(local, s.zone)
	return local.Format(localLayout), first.Equal(t) && hasText(local)
}

// javaDecimal is BigDecimal.toString.
func javaDecimal(f *table.Field, v table.Value) string {
	unscaled := cast.BigInt(v).String()
	more := int32(len(strings.TrimPrefix(unscaled, "-")) - 1) // digits after the first
	if f.Scale-more <= maxPlainPlaces {
		return textOf(f, v)
	}
	return fmt.Sprintf("%sE%d", cast.DecimalText(cast.BigInt(v), more), more-f.Scale)
}

// javaFloat is Double.toString or Float.toString, as of Java 19.
func javaFloat(v float64, bits int) string {
	// Both forms have at least one digit after the point.
	format := func(form byte) string {
		if text := strconv.FormatFloat(v, form, -1, bits); strings.Contains(text, ".") {
			return text
		}
		return strconv.FormatFloat(v, form, 1, bits)
	}
	switch size := math.Abs(v); {
	case math.IsNaN(v):
		return "NaN"
	case math.IsInf(v, 1):
		return "Infinity"
	case math.IsInf(v, -1):
		return "-Infinity"
	case size == 0 || 1e-3 <= size && size < 1e7:
		return format('f')
	}
	digits, exponent, _ := strings.Cut(format('e'), "e")
	return fmt.Sprintf("%sE%d", digits, numberOr(exponent, 0))
}
