package csvio

import (
	"strconv"
	"strings"
	"time"
	"unsafe"
)

// This file reads the numbers, bools and durations that the fast parsers refuse: those written by people, databases and
// spreadsheets, if they are unambiguous.

// eitherMark is the decimal mark of a file whose delimiter was detected and is not a comma. Such files come from
// locales with either mark, so each number must show which one it has.
const eitherMark = -1

var withPoint, withComma = &options{decimalMark: '.'}, &options{decimalMark: ','}

// numberWithEitherMark is number for eitherMark.
func numberWithEitherMark(field string) (string, error) {
	point, pointErr := withPoint.number(field)
	comma, commaErr := withComma.number(field)
	switch {
	case pointErr != nil:
		return comma, commaErr
	case commaErr == nil && comma != point && strings.Trim(comma, "+-.0123456789") == "":
		return "", hintGroups
	}
	return point, nil
}

// number returns a number in the form that strconv reads: with a decimal point, and without separators between digits.
func (o *options) number(field string) (string, error) {
	if o.decimalMark == eitherMark {
		return numberWithEitherMark(field)
	}
	field = trim(strings.Map(narrow, field))
	sign := ""
	if rest, ok := strings.CutPrefix(field, "\u2212"); ok { // the minus sign of word processors
		sign, field = "-", rest
	} else if rest := strings.TrimLeft(field, "+-"); len(field)-len(rest) == 1 {
		sign, field = field[:1], rest
	}
	mark := "."
	if o.decimalMark == ',' {
		mark = ","
	}
	whole, fraction, hasFraction := strings.Cut(field, mark)
	whole, groups, ok := ungroup(whole, mark)
	switch {
	case !ok || strings.ContainsAny(fraction, ".,"):
		if o.decimalMark == 0 {
			if _, err := floatOf[float64](withComma, field); err == nil {
				return "", hintComma
			}
		}
		return "", strconv.ErrSyntax
	case groups == 1 && !hasFraction && o.decimalMark == 0:
		return "", hintGroups
	case hasFraction:
		whole += "." + fraction
	}
	return sign + whole, nil
}

// narrow returns the usual form of the wide digits and signs that East Asian keyboards have.
func narrow(r rune) rune {
	if '\uff01' <= r && r <= '\uff5e' {
		return r - '\uff01' + '!'
	}
	return r
}

// ungroup removes the separators between groups of three digits. It also accepts the Indian form: commas between groups
// of two digits before a last one of three. commas is the number of separators that could also be a decimal mark.
func ungroup(digits, mark string) (_ string, commas int, ok bool) {
	i := strings.IndexFunc(digits, func(r rune) bool { return r < '0' || r > '9' })
	if i < 0 {
		return digits, 0, true
	}
	for _, between := range []string{",", ".", " ", "\u00a0", "\u202f", "\u2009", "'", "\u2019"} {
		if between == mark || !strings.HasPrefix(digits[i:], between) {
			continue
		}
		groups := strings.Split(digits, between)
		last, size := len(groups)-1, 3
		if between == "," && len(groups[1]) == 2 {
			size = 2
		}
		for n, group := range groups[1:] {
			if n+1 == last {
				size = 3
			}
			if len(group) != size || strings.Trim(group, "0123456789") != "" {
				return "", 0, false
			}
		}
		if between == "," || between == "." {
			commas = last
		}
		return strings.Join(groups, ""), commas, 0 < i && i <= len(groups[1]) && digits[0] != '0'
	}
	return digits, 0, true // perhaps with an exponent
}

// integer is number for integers. The field may have a fraction of zeros, or an exponent.
func (o *options) integer(field string) (string, error) {
	number, err := o.number(field)
	if err != nil {
		return "", err
	}
	mantissa, power := number, 0
	if i := strings.IndexAny(number, "eE"); i >= 0 {
		if strings.HasPrefix(number[i:], "E+") {
			return "", hintRounded
		}
		if power, err = strconv.Atoi(number[i+1:]); err != nil || power < -100 || power > 100 {
			return "", strconv.ErrSyntax
		}
		mantissa = number[:i]
	}
	whole, fraction, _ := strings.Cut(mantissa, ".")
	if len(fraction) == 3 && power == 0 && o.decimalMark == 0 {
		return "", hintGroups
	}
	fraction = strings.TrimRight(fraction, "0")
	if len(fraction) > max(power, 0) {
		return "", strconv.ErrSyntax
	}
	digits := whole + fraction + strings.Repeat("0", max(power-len(fraction), 0))
	if cut := digits[:max(len(digits)+min(power, 0), 0)]; strings.Trim(digits[len(cut):], "0") == "" {
		return cut, nil
	}
	return "", strconv.ErrSyntax
}

// anyInteger is the type of a column of integers.
type anyInteger interface {
	int8 | int16 | int32 | int64 | uint8 | uint16 | uint32 | uint64
}

func integerOf[E anyInteger](o *options, field string) (E, error) {
	digits, err := o.integer(field)
	if err != nil {
		return 0, err
	}
	if strings.HasPrefix(digits, "-") {
		return converted[E](strconv.ParseInt(digits, 10, 64))
	}
	return converted[E](strconv.ParseUint(strings.TrimPrefix(digits, "+"), 10, 64))
}

// converted returns a parsed integer as an E, if it is in the range of that.
func converted[E, V anyInteger](v V, err error) (E, error) {
	if e := E(v); err == nil && (V(e) != v || (e < 0) != (v < 0)) {
		err = strconv.ErrRange
	}
	return E(v), err
}

func floatOf[E float32 | float64](o *options, field string) (v E, err error) {
	number, err := o.number(field)
	if err != nil {
		return 0, err
	}
	wide, err := parseAnyFloat(number, 8*int(unsafe.Sizeof(v)))
	return E(wide), err
}

func boolOf(field string) (bool, error) {
	switch strings.ToLower(trim(field)) {
	case "true", "t", "yes", "y", "on", "1":
		return true, nil
	case "false", "f", "no", "n", "off", "0":
		return false, nil
	}
	return false, strconv.ErrSyntax
}

// durationOf parses what package time does, and also hours, minutes and seconds separated by colons.
func durationOf(_ *options, field string) (time.Duration, error) {
	field = trim(field)
	if d, err := time.ParseDuration(field); err == nil {
		return d, nil
	}
	sign := ""
	if rest := strings.TrimLeft(field, "+-"); len(field)-len(rest) == 1 {
		sign, field = field[:1], rest
	}
	parts := strings.Split(field, ":")
	if len(parts) != 3 || len(parts[1]) != 2 || len(parts[2]) < 2 || parts[1] > "59" || parts[2][:2] > "59" || strings.Trim(field, "0123456789:.") != "" {
		return 0, strconv.ErrSyntax
	}
	return time.ParseDuration(sign + parts[0] + "h" + parts[1] + "m" + parts[2] + "s")
}
