package csvio

import (
	"errors"
	"fmt"
	"strings"

	"fletch/internal/base/text/timetext"
)

// hint is an error that says what to do about a field.
type hint = timetext.Hint

const (
	hintComma   hint = "if the comma is its decimal mark, give Read the option csvio.DecimalMark(',')"
	hintGroups  hint = "it may also mean a thousand times as much: name the decimal mark with the option csvio.DecimalMark('.') or csvio.DecimalMark(',')"
	hintRounded hint = "a spreadsheet may have rounded it: save the column without exponents, or read it as a float64"
	hintPlaces  hint = "it has more places, and would have to be rounded: read the column with as many, such as engine.Decimal[engine.Places6], and use engine.RoundDecimal"
	hintPoint   hint = "; if the point separates thousands, give Read the option csvio.DecimalMark(',')"

	hintLayout      hint = "give Read the option csvio.TimeLayout with the layout of such times, for example \"02/01/2006\" if the day comes first"
	hintOtherLayout hint = "no layout given with csvio.TimeLayout reads it: add one that does, and remove any that would read other fields differently"
)

// noValues are words that usually mean no value, in lower case.
const noValues = ` null (null) <null> nil none \n na n/a <na> nan nat - -- ? . #n/a #null! #div/0! #ref! #value! #name? #num! `

func meansNoValue(word string) bool { return strings.Contains(noValues, " "+strings.ToLower(word)+" ") }

// advice says what to do about a field that does not fit its column's type, if there is specific advice.
func advice(field string, err error) string {
	word := trim(field)
	if meansNoValue(word) || strings.HasPrefix(word, "0000-00-00") { // MySQL's date without a value, perhaps with a time of day
		return fmt.Sprintf(": if that means no value, make the column an Optional and give Read the option csvio.Null(%q)", word)
	}
	if h, ok := errors.AsType[hint](err); ok {
		return ": " + string(h)
	}
	return ""
}
