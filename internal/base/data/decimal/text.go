package decimal

import (
	"errors"
	"math/bits"
	"strconv"
	"strings"

	"github.com/apache/arrow/go/v15/arrow/decimal128"
)

// ErrPlaces means that a number has more decimal places than its type.
var ErrPlaces = errors.New("it has more places")

// half is how many of the digits of a decimal a uint64 holds.
const half = MaxDigits / 2

// Parse returns the units of a number such as 12.5, -3, .5 or 1e3. It returns strconv.ErrSyntax, strconv.ErrRange or ErrPlaces if the
// number can't be represented exactly.
func Parse(text string, places int) (decimal128.Num, error) {
	if units, ok := parsePlain(text, places); ok {
		return units, nil
	}
	exponent := 0
	if at := strings.IndexAny(text, "eE"); at >= 0 {
		const far = 1 << 32 // beyond all digits of a text
		v, err := strconv.Atoi(text[at+1:])
		if errors.Is(err, strconv.ErrSyntax) {
			return decimal128.Num{}, strconv.ErrSyntax
		}
		text, exponent = text[:at], min(max(v, -far), far)
	}
	negative := strings.HasPrefix(text, "-")
	if negative || strings.HasPrefix(text, "+") {
		text = text[1:]
	}
	whole, fraction, _ := strings.Cut(text, ".")
	if whole == "" && fraction == "" {
		return decimal128.Num{}, strconv.ErrSyntax
	}
	fraction = strings.TrimRight(fraction, "0")
	hi, lo, err := appendDigits(0, 0, whole)
	if err == nil {
		hi, lo, err = appendDigits(hi, lo, fraction)
	}
	if err != nil {
		return decimal128.Num{}, err
	}
	units, _ := signed(hi, lo, negative)
	return Rescale(units, len(fraction)-exponent, places)
}

// parsePlain reads the usual form of a number in one pass, as a job's function may parse a literal for each record: few digits, perhaps a
// minus sign and a point, and no more places than wanted.
func parsePlain(text string, places int) (_ decimal128.Num, ok bool) {
	text, negative := strings.CutPrefix(text, "-")
	n, own := int64(0), -1
	for i := range len(text) {
		switch digit := text[i] - '0'; {
		case digit <= 9:
			n = n*10 + int64(digit)
		case text[i] == '.' && own < 0:
			own = len(text) - 1 - i
		default:
			return decimal128.Num{}, false
		}
	}
	if text == "" || text == "." || len(text) > smallPlaces || places > smallPlaces || own > places {
		return decimal128.Num{}, false
	}
	if negative {
		n = -n
	}
	return smallProduct(n, int64(power(places-max(own, 0)).LowBits())), true
}

// appendDigits returns the number whose digits are those of another one, followed by digits.
func appendDigits(hi, lo uint64, digits string) (_, _ uint64, err error) {
	for digits != "" {
		some := digits[:min(half, len(digits))]
		digits = digits[len(some):]
		v, err := strconv.ParseUint(some, 10, 64)
		if err != nil {
			return 0, 0, strconv.ErrSyntax
		}
		by := power(len(some)).LowBits()
		over, high := bits.Mul64(hi, by)
		middle, low := bits.Mul64(lo, by)
		low, carry := bits.Add64(low, v, 0)
		high, carry = bits.Add64(high, middle, carry)
		if over+carry > 0 || !within(high, low) {
			return 0, 0, strconv.ErrRange
		}
		hi, lo = high, low
	}
	return hi, lo, nil
}

// Rescale returns the units of a number that has other places. It returns strconv.ErrRange or ErrPlaces if the number can't be represented
// exactly.
func Rescale(units decimal128.Num, from, to int) (decimal128.Num, error) {
	switch by := to - from; {
	case units == decimal128.Num{}:
		return units, nil
	case by > MaxDigits:
		return units, strconv.ErrRange
	case by < -MaxDigits:
		return units, ErrPlaces
	case by < 0:
		return product(units, power(0), -by, 0)
	case by <= smallPlaces && small(units):
		return smallProduct(int64(units.LowBits()), int64(power(by).LowBits())), nil
	case by > 0:
		product, ok := mulDiv(units, power(by), power(0))
		if !ok {
			return units, strconv.ErrRange
		}
		units = product
	}
	if !fits(units) {
		return units, strconv.ErrRange
	}
	return units, nil
}

// Append appends a number of units with all of its places, such as 12.50.
func Append(dst []byte, units decimal128.Num, places int) []byte {
	if units.HighBits() < 0 {
		dst = append(dst, '-')
	}
	hi, lo := magnitude(units)
	high, low := bits.Div64(hi, lo, power(half).LowBits())
	var digits [MaxDigits + 1]byte
	at := len(digits)
	for n := 0; n <= places || high|low != 0; n++ {
		if n == half {
			high, low = 0, high
		}
		at--
		digits[at] = '0' + byte(low%10)
		low /= 10
	}
	point := len(digits) - places
	dst = append(dst, digits[at:point]...)
	if places > 0 {
		dst = append(append(dst, '.'), digits[point:]...)
	}
	return dst
}

// String is Append to an empty text.
func String(units decimal128.Num, places int) string { return string(Append(nil, units, places)) }
