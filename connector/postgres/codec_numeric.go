package postgres

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math"
	"reflect"
	"slices"
	"strconv"
)

// A numeric is a sequence of 16-bit words: the number of its digits, the power of the first one, its sign, its number of decimal places,
// and the digits, whose base is 10,000. The sign also marks the values that are not numbers.
const (
	numericHeader   = 8
	numericNegative = 0x4000
	maxPlaces       = 0x3fff
)

var notNumbers = map[uint16]string{0xc000: "NaN", 0xd000: "Infinity", 0xf000: "-Infinity"}

// numericCodec converts through decimal text. It is for one goroutine.
func numericCodec(g reflect.Type, modifier int32) (codec, bool) {
	text, ok := textCodec(g)
	if isInteger(g) {
		text, ok = wholeCodec(), true
	}
	precision, scale := 0, maxPlaces
	if modifier >= 0 {
		precision, scale = int(modifier-4)>>16, int((modifier-4)&0x7ff^0x400)-0x400 // 11 bits with a sign
	}
	var buffer []byte
	return codec{
		decode: func(from []byte, to reflect.Value) (err error) {
			if buffer, err = appendNumericText(buffer[:0], from); err != nil {
				return err
			}
			return text.decode(buffer, to)
		},
		encode: func(to []byte, from reflect.Value) (_ []byte, err error) {
			if buffer, err = text.encode(buffer[:0], from); err != nil {
				return nil, err
			}
			if to, err = appendNumeric(to, buffer, scale); err == nil && precision > 0 && overflows(buffer, precision-scale) {
				err = fmt.Errorf("numeric field overflow: the value %.60s is not between -1e%[2]d and 1e%[2]d", buffer, precision-scale)
			}
			return to, err
		},
	}, ok && g != timeType && g != dateType
}

// overflows reports whether the magnitude of a number's text is at least 10 to a power.
func overflows(text []byte, power int) bool {
	whole, fraction, _ := bytes.Cut(bytes.TrimLeft(text, "-0"), []byte("."))
	switch {
	case len(whole) == 0:
		significant := bytes.TrimLeft(fraction, "0")
		return len(significant) > 0 && len(significant)-len(fraction) > power
	case whole[0] > '9':
		return string(whole) != "NaN"
	}
	return len(whole) > power
}

// wholeCodec converts between integers and decimal text.
func wholeCodec() codec {
	return codec{
		decode: func(from []byte, to reflect.Value) error {
			whole, fraction, _ := bytes.Cut(from, []byte("."))
			if len(bytes.TrimRight(fraction, "0")) > 0 {
				return fmt.Errorf("the value %.60s is not a whole number", from)
			}
			if to.CanInt() {
				n, err := strconv.ParseInt(string(whole), 10, to.Type().Bits())
				to.SetInt(n)
				return err
			}
			n, err := strconv.ParseUint(string(whole), 10, to.Type().Bits())
			to.SetUint(n)
			return err
		},
		encode: func(to []byte, from reflect.Value) ([]byte, error) {
			if from.CanInt() {
				return strconv.AppendInt(to, from.Int(), 10), nil
			}
			return strconv.AppendUint(to, from.Uint(), 10), nil
		},
	}
}

// appendNumericText appends the text of a numeric, as the server would print it.
func appendNumericText(to, from []byte) ([]byte, error) {
	word := func(i int) uint16 { return binary.BigEndian.Uint16(from[2*i:]) }
	if len(from) < numericHeader || len(from) != numericHeader+2*int(word(0)) {
		return nil, errMalformed
	}
	digits, power, sign, places := int(word(0)), int(int16(word(1))), word(2), int(word(3))
	if sign == numericNegative {
		to = append(to, '-')
	} else if sign != 0 {
		return append(to, notNumbers[sign]...), nil
	}
	digit := func(p int) uint16 {
		if i := power - p; i >= 0 && i < digits {
			return word(numericHeader/2 + i)
		}
		return 0
	}
	first := max(power, 0)
	to = strconv.AppendUint(to, uint64(digit(first)), 10)
	for p := first - 1; p >= -(places+3)/4; p-- {
		if p == -1 {
			to = append(to, '.')
		}
		d := digit(p)
		to = append(to, '0'+byte(d/1000), '0'+byte(d/100%10), '0'+byte(d/10%10), '0'+byte(d%10))
	}
	return to[:len(to)-(-places&3)], nil
}

// appendNumeric appends the numeric of a text such as -12.50. It refuses a number that the server would round to the column's scale.
func appendNumeric(to, text []byte, scale int) ([]byte, error) {
	unsigned, negative := bytes.CutPrefix(text, []byte("-"))
	whole, fraction, _ := bytes.Cut(unsigned, []byte("."))
	notDigit := func(b byte) bool { return b < '0' || b > '9' }
	if len(whole)+len(fraction) == 0 || slices.ContainsFunc(whole, notDigit) || slices.ContainsFunc(fraction, notDigit) {
		for sign, name := range notNumbers {
			if name == string(text) {
				return appendWords(to, 0, 0, sign, 0), nil
			}
		}
		return nil, fmt.Errorf("%.60q is not a number such as -12.50", text)
	}
	before, after := (len(whole)+3)/4, (len(fraction)+3)/4 // digits around the point
	if before > math.MaxInt16+1 || len(fraction) > maxPlaces {
		return nil, outOfRange(fmt.Sprintf("%.60s...", text))
	}
	var sign, digit uint16
	if negative {
		sign = numericNegative
	}
	to = appendWords(to, uint16(before+after), uint16(before-1), sign, uint16(len(fraction)))
	for place := 1 - 4*before; place <= 4*after; place++ { // 0 is that of the ones, 1 that of the tenths
		d := byte('0')
		if place <= 0 && -place < len(whole) {
			d = whole[len(whole)-1+place]
		} else if place > 0 && place <= len(fraction) {
			d = fraction[place-1]
		}
		if d != '0' && place > scale {
			return nil, fmt.Errorf("the value %.60s has more than %d decimal places: round it", text, scale)
		}
		if digit = 10*digit + uint16(d-'0'); place%4 == 0 {
			to, digit = appendWords(to, digit), 0
		}
	}
	return to, nil
}

func appendWords(to []byte, words ...uint16) []byte {
	for _, w := range words {
		to = binary.BigEndian.AppendUint16(to, w)
	}
	return to
}
