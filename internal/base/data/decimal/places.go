package decimal

import (
	"fmt"
	"reflect"
)

// Places is the number of decimal places of a Decimal: from 0 to 38.
type Places interface{ Places() int }

type (
	// Places0 is for whole numbers that an int64 can't hold.
	Places0 struct{}
	// Places2 is for amounts of money.
	Places2 struct{}
	// Places3 is for currencies with three decimal places, such as dinars.
	Places3 struct{}
	// Places4 is for prices and rates.
	Places4 struct{}
	// Places6 is for rates with more digits.
	Places6 struct{}
	// Places8 is for amounts of bitcoin.
	Places8 struct{}
)

// Places returns 0.
func (Places0) Places() int { return 0 }

// Places returns 2.
func (Places2) Places() int { return 2 }

// Places returns 3.
func (Places3) Places() int { return 3 }

// Places returns 4.
func (Places4) Places() int { return 4 }

// Places returns 6.
func (Places6) Places() int { return 6 }

// Places returns 8.
func (Places8) Places() int { return 8 }

// typed is a nil *Decimal. It tells the places to code that is not generic, and costs nothing to pass.
type typed interface{ places() int }

func placesOf[P Places]() int { return placesIn((*Decimal[P])(nil)) }

// placesIn returns t.places(). That call takes longer than a multiplication, so the predeclared types are recognised first.
func placesIn(t typed) int { return usualPlaces(t, typed.places) }

// usualPlaces gets ask as a parameter for the same reason as checked does.
func usualPlaces(t typed, ask func(typed) int) int {
	switch t {
	case (*Decimal[Places2])(nil):
		return 2
	case (*Decimal[Places4])(nil):
		return 4
	case (*Decimal[Places6])(nil):
		return 6
	case (*Decimal[Places0])(nil):
		return 0
	case (*Decimal[Places8])(nil):
		return 8
	case (*Decimal[Places3])(nil):
		return 3
	}
	return ask(t)
}

func (*Decimal[P]) places() int {
	var p P
	places := p.Places()
	if uint(places) > MaxDigits {
		panic(fmt.Sprintf("%T %v", p, check(places)))
	}
	return places
}

func check(places int) error {
	if places < 0 || places > MaxDigits {
		return fmt.Errorf("has %d places: a decimal has 0 to %d", places, MaxDigits)
	}
	return nil
}

// Is reports whether a type is a Decimal, or is defined from one.
func Is(t reflect.Type) bool {
	// No other struct can have an unexported field of this package.
	return t.Kind() == reflect.Struct && t.NumField() == 2 && t.Field(1).PkgPath == ownPath && t.Field(1).Name == "units"
}

var ownPath = reflect.TypeFor[Places0]().PkgPath()

// PlacesOf returns the places of a type for which Is is true. The error says what is wrong with them.
func PlacesOf(t reflect.Type) (int, error) {
	p := t.Field(0).Type.Elem().Elem()
	if p.Kind() == reflect.Interface || p.Kind() == reflect.Pointer {
		return 0, fmt.Errorf("%v has no places: use a struct type such as Places2", p)
	}
	places := reflect.Zero(p).Interface().(Places).Places()
	if err := check(places); err != nil {
		return 0, fmt.Errorf("%v %w", p, err)
	}
	return places, nil
}

// Name is what messages call a decimal.
func Name(places int) string {
	switch places {
	case 0:
		return "whole number"
	case 1:
		return "decimal with 1 place"
	}
	return fmt.Sprintf("decimal with %d places", places)
}
