package engine

import "fletch/internal/base/data/decimal"

// Decimal is an exact number with at most 38 digits, such as an amount of money. P is the number of decimal places.
// Declare an alias for each type that a job needs:
//
//	type Money = engine.Decimal[engine.Places2]
//
// The methods Add, Sub, Neg and Times (by an integer) are exact, and so is the function MulExact. The methods Mul and
// Div round each result to the places of their receiver. Compare with Less, Cmp, Sign or ==. A result with too many
// digits panics, which fails the job. For all methods, see go doc fletch/internal/base/data/decimal.Decimal.
//
// [ParseDecimal], [MustDecimal] and [DecimalOf] make decimals, and the methods Float64 and String convert them. All
// rounding is half away from zero. Use Places0 for integers that are too large for an int64.
type Decimal[P Places] = decimal.Decimal[P]

// Places is the number of decimal places of a Decimal, from 0 to 38. For a number that this package lacks, declare a type:
//
//	type Places5 struct{}
//
//	func (Places5) Places() int { return 5 }
type Places = decimal.Places

type (
	// Places0 is for whole numbers that an int64 can't hold.
	Places0 = decimal.Places0
	// Places2 is for amounts of money.
	Places2 = decimal.Places2
	// Places3 is for currencies with three decimal places, such as dinars.
	Places3 = decimal.Places3
	// Places4 is for prices and rates.
	Places4 = decimal.Places4
	// Places6 is for rates with more digits.
	Places6 = decimal.Places6
	// Places8 is for amounts of bitcoin.
	Places8 = decimal.Places8
)

// ParseDecimal reads a number such as 12.5, -3 or 1e3: ParseDecimal[Money]("12.5"). It is an error if the number has more places than D and
// would have to be rounded.
func ParseDecimal[D Decimal[P], P Places](text string) (D, error) {
	d, err := decimal.ParseAs[P](text)
	return D(d), err
}

// MustDecimal is ParseDecimal for literals: MustDecimal[Money]("0.05"). It panics if the text is not a valid D. It
// parses the text in each call, so keep it out of functions that run for each record.
func MustDecimal[D Decimal[P], P Places](text string) D {
	d, err := decimal.ParseAs[P](text)
	if err != nil {
		panic(err.Error())
	}
	return D(d)
}

// DecimalOf returns a whole number as a decimal: DecimalOf[Money](3) is 3.00.
func DecimalOf[D Decimal[P], P Places](whole int64) D { return D(decimal.Of[P](whole)) }

// MulExact returns the exact product of two decimals as a D. Choose a D with as many places as both factors have together:
//
//	type Amount = engine.Decimal[engine.Places4]
//	revenue := engine.MulExact[Amount](price, discount) // 19.99 * 0.05 is 0.9995
//
// It never rounds. A product that needs more places than D has, or more than 38 digits, panics, which fails the job. Sum the products
// first, and round the total with RoundDecimal.
func MulExact[D Decimal[P], P, A, B Places](a Decimal[A], b Decimal[B]) D {
	return D(decimal.MulExact[P](a, b))
}

// RoundDecimal returns a decimal with the places of D. If it has to be rounded, a half is rounded away from zero: 0.125 becomes 0.13.
func RoundDecimal[D Decimal[P], P Places](d decimal.Number) D { return D(decimal.Round[P](d)) }
