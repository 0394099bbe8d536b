package iceberg

import (
	"encoding/binary"
	"errors"
	"math"
	"math/big"
	"unicode/utf8"

	"fletch/format/internal/cast"
	"fletch/format/internal/table"
	"fletch/format/internal/tablesink"
)

// Transform returns values in the form of partitionField.value.
func (*destination) Transform(name string, source *table.Field) (tablesink.Transform, error) {
	t := parseTransform(name, source)
	if !t.applies() {
		return nil, table.Errorf("the partition transform %.50q is unknown, or does not apply to the type of column %.100q: use year, month, day or "+
			"hour for times, or as in bucket(16, id) and truncate(4, name)", name, source.Name)
	}
	return t.apply, nil
}

func (t transform) applies() bool {
	switch kind := t.source.Kind; t.kind {
	case void, identity:
		return true
	case bucket:
		return kind != table.Bool && kind != table.Float32 && kind != table.Float64
	case truncate:
		return kind >= table.Int8 && kind <= table.Int64 || kind == table.Decimal || kind == table.String || kind == table.Binary
	default:
		return t.kind != unknown && (kind == table.Timestamp || kind == table.Date && t.kind != hour)
	}
}

var errOverflow = errors.New("has a value whose partition is beyond the range of its type")

func (t transform) apply(dst, v table.Value) (table.Value, error) {
	var n int64
	switch t.kind {
	case identity:
		return append(dst, t.source.Canonical(v)...), nil
	case truncate:
		return t.truncate(dst, v)
	case bucket:
		n = t.bucketOf(v)
	case year:
		n = int64(t.source.Time(v).Year() - 1970)
	case month:
		y, m, _ := t.source.Time(v).Date()
		n = int64(y-1970)*12 + int64(m-1)
	default:
		n = roundDown(t.source.Time(v).Unix(), t.start(1)) / t.start(1)
	}
	if n != int64(int32(n)) {
		return nil, errOverflow
	}
	return binary.LittleEndian.AppendUint64(dst, uint64(n)), nil
}

// roundDown rounds down to a multiple.
func roundDown(n, of int64) int64 { return n - (n%of+of)%of }

func (t transform) truncate(dst, v table.Value) (table.Value, error) {
	switch t.source.Kind {
	case table.Binary:
		return append(dst, v[:min(len(v), int(t.n))]...), nil
	case table.String:
		end := 0
		for i := int32(0); i < t.n && end < len(v); i++ {
			_, size := utf8.DecodeRune(v[end:])
			end += size
		}
		return append(dst, v[:end]...), nil
	case table.Decimal:
		n := cast.BigInt(v)
		if v = table.Unscaled(n.Sub(n, new(big.Int).Mod(n, big.NewInt(int64(t.n))))); !cast.Saturated(v).FitsInPrecision(t.source.Precision) {
			return nil, errOverflow
		}
		return append(dst, v...), nil
	}
	n, _ := table.Integer(v)
	floor := roundDown(n, int64(t.n))
	if floor > n || len(v) == 4 && floor < math.MinInt32 {
		return nil, errOverflow
	}
	return binary.LittleEndian.AppendUint64(dst, uint64(floor))[:len(dst)+len(v)], nil
}

func (t transform) bucketOf(v table.Value) int64 {
	if kind := t.source.Kind; kind == table.Int32 || kind == table.Int64 || kind == table.Date {
		n, _ := table.Integer(v)
		v = binary.LittleEndian.AppendUint64(make([]byte, 0, 8), uint64(n))
	}
	return int64(murmur3(serialized(t.source, v))&math.MaxInt32) % int64(t.n)
}

// serialized returns Iceberg's binary form of a value, in which a decimal has as few bytes as possible.
func serialized(f *table.Field, v table.Value) []byte {
	for f.Kind == table.Decimal && len(v) > 1 && v[0] == byte(int8(v[1])>>7) {
		v = v[1:]
	}
	return v
}

// result returns the type of the partition field.
func (t transform) result() *table.Field {
	switch {
	case t.kind == identity || t.kind == truncate || t.kind == void && t.source.Kind != table.Null:
		return t.source
	case t.kind == day:
		return &table.Field{Kind: table.Date}
	}
	return &table.Field{Kind: table.Int32}
}
