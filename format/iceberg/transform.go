package iceberg

import (
	"encoding/binary"
	"math"
	"math/bits"
	"slices"
	"strings"
	"time"

	"github.com/apache/arrow/go/v15/arrow/decimal128"

	"fletch/format/internal/table"
)

// transform derives a partition field from a column.
type transform struct {
	kind   transformKind
	n      int32        // the number of buckets, or the width
	source *table.Field // of the kind Null if there is none
}

type transformKind uint8

// The kinds from identity on say something about their source.
const (
	unknown transformKind = iota
	void
	identity
	bucket
	truncate
	year
	month
	day
	hour
)

var transformKinds = map[string]transformKind{"void": void, "identity": identity, "year": year, "month": month, "day": day, "hour": hour}

func parseTransform(name string, source *table.Field) transform {
	name = strings.ToLower(name)
	t := transform{kind: transformKinds[name], source: source}
	switch {
	case t.kind != void && (source.Kind == table.Null || source.Kind >= table.Variant):
		t.kind = unknown
	case matches(name, "bucket[%d]", &t.n) && t.n > 0:
		t.kind = bucket
	case matches(name, "truncate[%d]", &t.n) && t.n > 0:
		t.kind = truncate
	}
	return t
}

// prunedByBucket has the kinds whose values table.Bounds.MayHave gets.
var prunedByBucket = []table.Kind{table.Int32, table.Int64, table.String, table.Binary, table.Fixed, table.UUID}

// invert returns the bounds of the source, given those of the partition field. The kind is neither unknown nor void, so only null becomes null.
func (t transform) invert(of table.Bounds) table.Bounds {
	b := table.Bounds{NoNulls: of.NoNulls, AllNull: of.AllNull}
	first, hasFirst := table.Integer(of.Min)
	last, hasLast := table.Integer(of.Max)
	switch {
	case of.Min == nil || of.Max == nil:
	case t.kind == identity:
		b.Min, b.Max = promoteBounds(t.source, of.Min, of.Max)
	case t.kind == truncate && t.source.Kind != table.Int32 && t.source.Kind != table.Int64:
		b.Min, b.Max = promote(t.source, of.Min), t.truncatedMax(promote(t.source, of.Max))
	case !hasFirst || !hasLast || first > last:
	case t.kind == truncate:
		b.Min, b.Max = t.truncatedIntegers(first, last)
	case t.kind == bucket:
		b.MayHave = func(v []byte) bool {
			n := t.bucketOf(v)
			return !slices.Contains(prunedByBucket, t.source.Kind) || first <= n && n <= last
		}
	default:
		b.Min, b.Max = t.period(first, last)
	}
	return b
}

// truncatedMax returns an upper bound of the values that are truncated to v, or nil.
func (t transform) truncatedMax(v table.Value) table.Value {
	switch kind := t.source.Kind; {
	case kind == table.Decimal && len(v) == 16:
		n := decimal128.New(int64(binary.BigEndian.Uint64(v)), binary.BigEndian.Uint64(v[8:]))
		return table.Unscaled(n.Add(decimal128.FromI64(int64(t.n - 1))).BigInt())
	case kind == table.String: // no byte of UTF-8 is as great
		return append(slices.Clip(v), 0xff)
	case kind == table.Binary:
		return table.BytesAfter(v)
	}
	return nil
}

// truncatedIntegers allows for Java's arithmetic, in which the least numbers wrap around to the greatest partition, and widths above 2^30
// overflow. A long may have been an int.
func (t transform) truncatedIntegers(first, last int64) (lower, upper table.Value) {
	end := last + int64(t.n) - 1
	if end < last || t.n > 1<<30 || t.source.Kind == table.Int32 && (end > math.MaxInt32 || first < math.MinInt32) {
		return nil, nil
	}
	if first <= math.MaxInt32 && end > math.MaxInt32 {
		first = min(first, math.MinInt32)
	}
	return t.source.Int(first), t.source.Int(end)
}

// period returns the bounds of a range of years, months, days or hours.
func (t transform) period(first, last int64) (lower, upper table.Value) {
	const far = 1 << 30 // a greater number of hours may have overflowed
	if first < -far || last > far {
		return nil, nil
	}
	// Before 1970, writers can be off by one: early versions of Iceberg rounded towards zero. Allow for both directions.
	if first <= 0 {
		first--
	}
	if last < 0 {
		last++
	}
	from, to := t.start(first), t.start(last+1)
	if t.source.Kind == table.Date && t.kind != hour && max(-from, to) < far*secondsPerDay {
		return t.source.Int(from / secondsPerDay), t.source.Int(to/secondsPerDay - 1)
	}
	from, hasFrom := ticksOf(t.source, from)
	if to, hasTo := ticksOf(t.source, to); hasFrom && hasTo {
		return t.source.Int(from), t.source.Int(to - 1)
	}
	return nil, nil
}

// start returns the seconds from 1970 to the start of a period.
func (t transform) start(n int64) int64 {
	switch t.kind {
	case year:
		return time.Unix(0, 0).UTC().AddDate(int(n), 0, 0).Unix()
	case month:
		return time.Unix(0, 0).UTC().AddDate(0, int(n), 0).Unix()
	case day:
		return n * secondsPerDay
	default:
		return n * 60 * 60
	}
}

// murmur3 is Austin Appleby's MurmurHash3 in its 32-bit variant for x86, with the seed 0.
func murmur3(data []byte) (h uint32) {
	for chunk := range slices.Chunk(data, 4) {
		var word [4]byte
		copy(word[:], chunk)
		if h ^= bits.RotateLeft32(binary.LittleEndian.Uint32(word[:])*0xcc9e2d51, 15) * 0x1b873593; len(chunk) == 4 {
			h = bits.RotateLeft32(h, 13)*5 + 0xe6546b64
		}
	}
	h ^= uint32(len(data))
	h = (h ^ h>>16) * 0x85ebca6b
	h = (h ^ h>>13) * 0xc2b2ae35
	return h ^ h>>16
}
