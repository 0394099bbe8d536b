package decimal

import (
	"fmt"
	"strings"

	"github.com/apache/arrow/go/v15/arrow/decimal128"
)

// Decimal is an exact number with the places of P, such as an amount of money: see the package. Its zero value is 0. Two decimals of one
// type can be compared with ==, so they can be keys of a map.
type Decimal[P Places] struct {
	_     [0]*P // a conversion between types of other places would only move the point, so it must not compile
	units decimal128.Num
}

// Number is a Decimal with any places.
type Number interface {
	parts() (units decimal128.Num, places int)
}

func (d Decimal[P]) parts() (units decimal128.Num, places int) { return d.units, placesOf[P]() }

// Of returns a whole number.
func Of[P Places](whole int64) Decimal[P] { return Decimal[P]{units: of(whole, (*Decimal[P])(nil))} }

// ParseAs reads a number such as 12.5, -3 or 1e3. One with more places than P is an error, unless only zeros would be lost.
func ParseAs[P Places](text string) (Decimal[P], error) {
	places := placesOf[P]()
	units, err := Parse(text, places)
	if err != nil {
		// With a copy, the text does not escape, and UnmarshalText does not allocate.
		return Decimal[P]{}, fmt.Errorf("%.60q is not a valid %s: %w", strings.Clone(text), Name(places), err)
	}
	return Decimal[P]{units: units}, nil
}

// Round returns a number with the places of P. A half is rounded away from zero: with two places, 0.125 becomes 0.13 and -0.125 becomes -0.13.
func Round[P Places](from Number) Decimal[P] {
	return Decimal[P]{units: round(from, (*Decimal[P])(nil))}
}

// MulExact returns a * b with the places of P. It never rounds: it panics if the product needs more places. As many as a and b have together
// are always enough.
func MulExact[P, A, B Places](a Decimal[A], b Decimal[B]) Decimal[P] {
	placesA, placesB, to := placesOf[A](), placesOf[B](), placesOf[P]()
	if placesA+placesB == to && small(a.units) && small(b.units) {
		return Decimal[P]{units: smallProduct(int64(a.units.LowBits()), int64(b.units.LowBits()))}
	}
	return Decimal[P]{units: mulExact(a.units, b.units, placesA, placesB, to)}
}

// Add returns d + e.
func (d Decimal[P]) Add(e Decimal[P]) Decimal[P] {
	return Decimal[P]{units: checked(d.units.Add(e.units), d.units, (*Decimal[P])(nil), verifySum)}
}

// Sub returns d - e.
func (d Decimal[P]) Sub(e Decimal[P]) Decimal[P] {
	return Decimal[P]{units: checked(d.units.Sub(e.units), d.units, (*Decimal[P])(nil), verifySum)}
}

// Neg returns -d.
func (d Decimal[P]) Neg() Decimal[P] { return Decimal[P]{units: decimal128.Num{}.Sub(d.units)} }

// Times returns d multiplied by a whole number, such as a quantity. The result is exact.
func (d Decimal[P]) Times(n int64) Decimal[P] {
	return Decimal[P]{units: times(d.units, n, (*Decimal[P])(nil))}
}

// Mul returns d multiplied by a number with any places, such as a rate. The result is rounded to the places of d, a half away from
// zero, so a sum of such products drifts from the exact one. MulExact does not round.
func (d Decimal[P]) Mul(by Number) Decimal[P] {
	return Decimal[P]{units: mul(d.units, by, (*Decimal[P])(nil))}
}

// Div returns d divided by a number with any places. The result has the places of d. A half is rounded away from zero. Division by zero
// panics.
func (d Decimal[P]) Div(by Number) Decimal[P] {
	return Decimal[P]{units: div(d.units, by, (*Decimal[P])(nil))}
}

// Cmp returns -1 if d is less than e, 0 if they are equal, and 1 if d is greater.
func (d Decimal[P]) Cmp(e Decimal[P]) int { return Compare(d.units, e.units) }

// Less reports whether d is less than e.
func (d Decimal[P]) Less(e Decimal[P]) bool { return d.units.Less(e.units) }

// Sign returns -1 if d is negative, 0 if it is zero, and 1 if it is positive.
func (d Decimal[P]) Sign() int { return d.units.Sign() }

// Float64 returns the nearest float64.
func (d Decimal[P]) Float64() float64 { return toFloat(d.units, (*Decimal[P])(nil)) }

// String returns the number with all of its places, such as 12.50.
func (d Decimal[P]) String() string { return String(d.units, placesOf[P]()) }

// MarshalText returns the text of String.
func (d Decimal[P]) MarshalText() ([]byte, error) { return Append(nil, d.units, placesOf[P]()), nil }

// UnmarshalText reads what ParseAs does.
func (d *Decimal[P]) UnmarshalText(text []byte) (err error) {
	*d, err = ParseAs[P](string(text))
	return err
}

// MarshalJSON returns a JSON number with all digits.
func (d Decimal[P]) MarshalJSON() ([]byte, error) { return d.MarshalText() }

// UnmarshalJSON reads a JSON number, or a string that contains one. Null changes nothing.
func (d *Decimal[P]) UnmarshalJSON(text []byte) error {
	if string(text) == "null" {
		return nil
	}
	if n := len(text); n >= 2 && text[0] == '"' {
		text = text[1 : n-1]
	}
	return d.UnmarshalText(text)
}
