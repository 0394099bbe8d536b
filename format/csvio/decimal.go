package csvio

import (
	"errors"
	"strconv"
	"strings"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow/decimal128"

	"fletch/internal/base/data/decimal"
)

// parseUnits returns the parser of decimals with a number of places. It handles only the common forms.
func parseUnits(places int) parser[decimal128.Num] {
	return func(p unsafe.Pointer, from, to int) (units decimal128.Num, err error) {
		digits, fraction, negative, ok := parseDecimal(p, from, to)
		if !ok || fraction > places {
			return units, strconv.ErrSyntax
		}
		units = decimal128.FromU64(digits)
		if negative {
			units = units.Negate()
		}
		return decimal.Rescale(units, fraction, places)
	}
}

// unitsOf returns the parser of all other numbers that are exact with these places.
func unitsOf(places int) lenient[decimal128.Num] {
	return func(o *options, field string) (units decimal128.Num, err error) {
		number, err := o.number(field)
		if err != nil {
			return units, err
		}
		if strings.Contains(number, "E+") {
			return units, hintRounded
		}
		units, err = decimal.Parse(number, places)
		_, fraction, _ := strings.Cut(number, ".")
		thousands := len(fraction) == 3 && places < 3 && o.decimalMark == 0
		switch {
		case errors.Is(err, decimal.ErrPlaces) && thousands:
			return units, hintPlaces + hintPoint
		case errors.Is(err, decimal.ErrPlaces):
			return units, hintPlaces
		case err == nil && thousands:
			return units, hintGroups
		}
		return units, err
	}
}
