package csvio

import (
	"strconv"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
)

// exactly adds the checks of ExactNumbers to the decoder of an integer or a float.
func exactly(decode decoder, t arrow.DataType, o *options) decoder {
	bits := 0
	if arrow.IsFloating(t.ID()) {
		bits = t.(arrow.FixedWidthDataType).BitWidth()
	}
	return func(f fields) (*array.Data, *badField) {
		data, wrong := decode(f)
		if wrong != nil {
			f.spans = f.spans[:wrong.row]
		}
		for row, s := range f.spans {
			if field := s.of(f.text); !isPlainNumber(field, bits) {
				if what := o.lost(string(field), bits); what != "" {
					return nil, &badField{row, "would lose " + what + " as a number: make the field a string, or remove the option csvio.ExactNumbers()"}
				}
			}
		}
		return data, wrong
	}
}

// isPlainNumber reports whether a number obviously loses nothing. bits is the size of a float, or zero for an integer.
func isPlainNumber(field []byte, bits int) bool {
	if len(field) > 0 && field[0] == '-' {
		field = field[1:]
	}
	if len(field) > 1 && field[0] == '0' && field[1] != '.' || bits > 0 && len(field) > safeDigits(bits) {
		return false
	}
	for _, c := range field {
		if c-'0' > 9 && c != '.' {
			return false
		}
	}
	return true
}

// lost says what a valid number lacks of its field, or nothing.
func (o *options) lost(field string, bits int) string {
	field = trim(field)
	number, err := o.number(field)
	digits := strings.TrimLeft(number, "+-")
	whole := !strings.ContainsAny(field, ".,")
	switch {
	case err != nil || !strings.ContainsAny(digits, "0123456789"): // such as NaN
	case len(digits) > 1 && digits[0] == '0' && digits[1]-'0' <= 9:
		return "its leading zeros"
	case whole && number[0] == '+':
		return "its plus sign"
	case whole && strings.Contains(field, " "):
		return "its spaces"
	case bits == 0 && whole && strings.ContainsAny(field, "eE"):
		return "its letter"
	case bits > 0 && !keepsDigits(number, bits):
		return "digits"
	}
	return ""
}

// safeDigits returns how many significant digits a float of 32 or 64 bits always keeps.
func safeDigits(bits int) int {
	if bits == 32 {
		return 6
	}
	return 15
}

// keepsDigits reports whether a float of 32 or 64 bits has all digits of a number in the form of package strconv. So it is true for what programs
// print of a float, with any precision.
func keepsDigits(number string, bits int) bool {
	v, err := strconv.ParseFloat(number, bits)
	digits := significant(number)
	switch {
	case err != nil:
		return false
	case len(digits) <= safeDigits(bits):
		return v != 0 || digits == ""
	}
	return significant(strconv.FormatFloat(v, 'e', -1, bits)) == digits || significant(strconv.FormatFloat(v, 'e', len(digits)-1, bits)) == digits
}

// significant returns the digits of a number without its exponent, and without the zeros around them.
func significant(number string) string {
	if i := strings.IndexAny(number, "eE"); i >= 0 {
		number = number[:i]
	}
	return strings.Replace(strings.Trim(number, "+-0."), ".", "", 1)
}
