package parquetio

import (
	"bytes"
	"encoding/binary"
	"math/bits"
	"unicode/utf8"

	"github.com/apache/arrow/go/v15/arrow/decimal128"

	"fletch/format/internal/exact"
	"fletch/format/internal/flat"
	"fletch/format/internal/parquet"
	"fletch/internal/base/data/zerocopy"
)

// maxBoundBytes is the length to which bounds of strings are cut.
const maxBoundBytes = 64

// extremesOf returns the least and the greatest of the values. They are nil if the values have no order that readers
// agree on. Strings are views of the values.
func extremesOf(n *parquet.Node, v *flat.Values) (lo, hi []byte) {
	unsigned := n.Logical.Kind == parquet.Integer && !n.Logical.Signed
	switch {
	case v.Len() == 0:
		return nil, nil
	case n.Logical.Kind == parquet.Decimal && n.Type == parquet.FixedLenByteArray:
		return decimalBounds(v)
	case n.Type == parquet.ByteArray || n.Type == parquet.FixedLenByteArray:
		return textBounds(v)
	case n.Type == parquet.Boolean:
		return []byte{byte(one(bytes.IndexByte(v.Fixed, 0) < 0))}, []byte{byte(one(bytes.IndexByte(v.Fixed, 1) >= 0))}
	case n.Type == parquet.Int32 && unsigned:
		return numberBounds[uint32](v)
	case n.Type == parquet.Int32:
		return numberBounds[int32](v)
	case n.Type == parquet.Int64 && unsigned:
		return numberBounds[uint64](v)
	case n.Type == parquet.Int64:
		return numberBounds[int64](v)
	case n.Type == parquet.Float:
		return numberBounds[float32](v)
	}
	return numberBounds[float64](v)
}

// extremesAmong is extremesOf for single values, of which some may be nil.
func extremesAmong(n *parquet.Node, values ...[]byte) (lo, hi []byte) {
	all := flat.NewValues(n.Width())
	for _, v := range values {
		if v != nil {
			all.Add(v)
		}
	}
	return extremesOf(n, all)
}

// boundsOf returns the results of extremesOf as a file's statistics have them.
func boundsOf(n *parquet.Node, lo, hi []byte) (_, _ []byte) {
	if n.Type != parquet.ByteArray || lo == nil {
		return lo, hi
	}
	lo, hi = below(lo), above(hi)
	if n.Logical.Kind == parquet.String && (!utf8.Valid(lo) || !utf8.Valid(hi)) {
		return nil, nil // readers would refuse the other columns, too
	}
	return lo, hi
}

// numberBounds returns no bounds if there is a NaN. DuckDB, Spark and Polars sort it above all numbers, and would skip its row by bounds
// that leave it out. As the format asks, a zero has the sign that includes the other zero.
func numberBounds[E exact.Number](v *flat.Values) (lo, hi []byte) {
	values := zerocopy.Slice[E](v.Fixed)
	least, most := values[0], values[0]
	for _, x := range values {
		switch { // min and max of floats are slow
		case x >= least && x <= most:
		case x < least:
			least = x
		case x > most:
			most = x
		default:
			return nil, nil
		}
	}
	return storedNumber(least, true), storedNumber(most, false)
}

func storedNumber[E exact.Number](v E, least bool) []byte {
	if v == 0 {
		v = 0 // without its sign
	}
	if v == 0 && least {
		v = -v
	}
	return zerocopy.SliceBytes([]E{v})
}

// decimalBounds compares decimals of 8 to 16 bytes by their first and their last word, which may overlap.
func decimalBounds(v *flat.Values) (lo, hi []byte) {
	var least, most decimal128.Num
	for i := range v.Len() {
		s := v.Fixed[i*v.Width:][:v.Width]
		key := decimal128.New(int64(binary.BigEndian.Uint64(s)), binary.BigEndian.Uint64(s[len(s)-8:]))
		if lo == nil || key.Less(least) {
			lo, least = s, key
		}
		if hi == nil || most.Less(key) {
			hi, most = s, key
		}
	}
	return bytes.Clone(lo), bytes.Clone(hi)
}

// textBounds first compares the eight bytes after the prefix that the bounds so far have in common. For most values,
// these show that they are between the bounds.
func textBounds(v *flat.Values) (lo, hi []byte) {
	lo, hi = v.At(0), v.At(0)
	var common int
	var least, most uint64
	for i := range v.Len() {
		s := v.At(i)
		if len(s) > common {
			word := bits.ReverseBytes64(firstWord(s[common:]))
			if least < word && word < most && (common == 0 || bytes.Equal(s[:common], lo[:common])) {
				continue
			}
		}
		if bytes.Compare(s, hi) > 0 {
			hi = s
		} else if bytes.Compare(s, lo) < 0 {
			lo = s
		} else {
			continue
		}
		for common = 0; common+8 <= min(len(lo), len(hi)) && firstWord(lo[common:]) == firstWord(hi[common:]); {
			common += 8
		}
		least, most = bits.ReverseBytes64(firstWord(lo[common:])), bits.ReverseBytes64(firstWord(hi[common:]))
	}
	if v.Width > 0 {
		return bytes.Clone(lo), bytes.Clone(hi)
	}
	if lo == nil { // all strings are empty, so they have no buffer
		return []byte{}, []byte{}
	}
	return lo, hi
}

// below returns the beginning of s. It does not end within a character, as Polars and others refuse a file whose bounds are not valid UTF-8.
func below(s []byte) []byte {
	n := min(len(s), maxBoundBytes)
	for n < len(s) && n > maxBoundBytes-utf8.UTFMax && !utf8.RuneStart(s[n]) {
		n--
	}
	return append([]byte{}, s[:n]...)
}

// above returns a string that is not less than s, and not much longer than maxBoundBytes. It is nil if there is none.
func above(s []byte) []byte {
	if len(s) <= maxBoundBytes {
		return append([]byte{}, s...)
	}
	short := bytes.Clone(s[:maxBoundBytes])
	for i := len(short) - 1; i >= 0; i-- {
		// The last byte of a character stays in its range, so that the bound is still valid UTF-8.
		if short[i] < 0x7f || short[i] >= 0x80 && short[i] < 0xbf && utf8.RuneStart(s[i+1]) {
			short[i]++
			return short[:i+1]
		}
	}
	return nil
}
