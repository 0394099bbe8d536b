package csvio

import (
	"math"
	"math/bits"
	"strconv"
	"strings"
	"unsafe"
)

// parseUint and parseInt take the field between two offsets of a text, which padding follows. They are written for the
// fields that most files have, and leave the others to strconv.

// parseUint parses digits. It reads up to 16 of them as one or two words of eight bytes.
func parseUint(p unsafe.Pointer, from, to int) (uint64, bool) {
	n := to - from
	switch {
	case n <= 0:
		return 0, false
	case n <= 8:
		return firstDigits(wordAt(p, from), n)
	case n <= 16:
		high, ok := firstDigits(wordAt(p, from), n-8)
		low, lowOK := firstDigits(wordAt(p, to-8), 8)
		return high*1e8 + low, ok && lowOK
	}
	v, err := strconv.ParseUint(stringAt(p, from, to), 10, 64)
	return v, err == nil
}

// shortIntegers is shorts for 1 to 8 digits.
func shortIntegers[E anyInteger](p unsafe.Pointer, fields []span, values []E) int {
	values = values[:len(fields)]
	for row, s := range fields {
		n := s.to - s.from
		if n-1 >= 8 {
			return row
		}
		v, ok := firstDigits(wordAt(p, int(s.from)), int(n))
		e := E(v)
		if !ok || uint64(e) != v {
			return row
		}
		values[row] = e
	}
	return len(fields)
}

// firstDigits returns the value of the first n bytes of a word, if these are digits. n is 1 to 8.
func firstDigits(word uint64, n int) (uint64, bool) {
	word = (word ^ '0'*ones) << (-8 * n & 63) // digits become their values, after leading zeros
	pairs := word * (1 + 10<<8) >> 8 & 0x00ff00ff00ff00ff
	quads := pairs * (1 + 100<<16) >> 16 & 0x0000ffff0000ffff
	return quads * (1 + 1e4<<32) >> 32, (word+(0x80-10)*ones|word)&tops == 0
}

// parseInt parses an integer with or without a sign.
func parseInt(p unsafe.Pointer, from, to int) (int64, bool) {
	if from == to {
		return 0, false
	}
	sign := byteAt(p, from)
	if sign != '-' && sign != '+' {
		v, ok := parseUint(p, from, to)
		return int64(v), ok && v <= math.MaxInt64
	}
	v, ok := parseUint(p, from+1, to)
	if sign == '-' {
		return -int64(v), ok && v <= 1<<63
	}
	return int64(v), ok && v <= math.MaxInt64
}

// power64 and power32 are the powers of ten that a float represents exactly.
var (
	power64 = [...]float64{1e0, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14, 1e15, 1e16}
	power32 = [...]float32{1e0, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10}
)

// parseFloat64 accepts what strconv does, except hexadecimal numbers, and rounds the same way. A number with few digits
// is one division of two exact numbers, so it is rounded only once: W. D. Clinger, How to Read Floating Point Numbers
// Accurately, 1990.
func parseFloat64(p unsafe.Pointer, from, to int) (float64, error) {
	if digits, places, negative, ok := parseDecimal(p, from, to); ok && digits <= 1<<53 {
		v := float64(digits) / power64[places]
		if negative {
			v = -v
		}
		return v, nil
	}
	return parseAnyFloat(stringAt(p, from, to), 64)
}

// shortFloats is shorts for 1 to 8 digits and a point. It rounds as parseFloat64 does.
func shortFloats(p unsafe.Pointer, fields []span, values []float64) int {
	values = values[:len(fields)]
	for row, s := range fields {
		n := s.to - s.from
		if n-2 >= 8 {
			return row
		}
		word := wordAt(p, int(s.from))
		point := bits.TrailingZeros64(^nonZero(word^'.'*ones)&tops) &^ 7 // in bits
		if point >= 8*min(int(n), 8) {
			return row
		}
		whole := uint64(1)<<(point&63) - 1
		digits, ok := firstDigits(word&whole|wordAt(p, int(s.from)+1)&^whole, int(n)-1)
		if !ok {
			return row
		}
		values[row] = float64(digits) / power64[int(n)-1-point/8]
	}
	return len(fields)
}

// parseFloat32 is parseFloat64 with one rounding to 24 bits.
func parseFloat32(p unsafe.Pointer, from, to int) (float32, error) {
	if digits, places, negative, ok := parseDecimal(p, from, to); ok && digits <= 1<<24 && places < len(power32) {
		v := float32(digits) / power32[places]
		if negative {
			v = -v
		}
		return v, nil
	}
	v, err := parseAnyFloat(stringAt(p, from, to), 32)
	return float32(v), err
}

// parseDecimal parses a number without an exponent that has at most 17 digits, and at most 7 of them before a decimal
// point. It returns the digits as an integer, and how many of them follow the point.
func parseDecimal(p unsafe.Pointer, from, to int) (digits uint64, places int, negative, ok bool) {
	if from < to && byteAt(p, from) == '-' {
		negative = true
		from++
	}
	if to-from > 18 {
		return 0, 0, false, false
	}
	point := from + bits.TrailingZeros64(^nonZero(wordAt(p, from)^'.'*ones)&tops)/8
	if point >= min(to, from+8) {
		digits, ok = parseUint(p, from, to)
		return digits, 0, negative, ok
	}
	whole, ok := parseUint(p, from, point)
	fraction, fractionOK := parseUint(p, point+1, to)
	places = to - point - 1
	if !ok || !fractionOK {
		return 0, 0, false, false
	}
	return whole*uint64(power64[places]) + fraction, places, negative, true
}

func parseAnyFloat(s string, size int) (float64, error) {
	if strings.ContainsAny(s, "xX_pP") { // only hexadecimal numbers have these
		return 0, strconv.ErrSyntax
	}
	return strconv.ParseFloat(s, size)
}
