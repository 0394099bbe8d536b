package inspect

import (
	"regexp"
	"slices"
	"strings"

	"fletch/format/csvio"
	"fletch/internal/driver/probe"
)

// maxIntegerDigits is how many digits a spreadsheet or a float64 keeps. A longer number is more often an ID than an amount.
const maxIntegerDigits = 15

// isIdentifier reports whether a text would lose something as a number, as postal codes, phone numbers and long IDs do.
func isIdentifier(text string) bool {
	rest := strings.TrimLeft(text, "+-")
	digits := len(rest) - len(strings.TrimLeft(rest, "0123456789"))
	whole := !strings.ContainsAny(rest, ".,")
	return digits > maxIntegerDigits || digits > 1 && rest[0] == '0' || whole && (strings.HasPrefix(text, "+") || strings.Contains(rest, " "))
}

func areNumbers(values []string, options ...csvio.Option) bool {
	return parses(probe.Float, values, options...) && !slices.ContainsFunc(values, isIdentifier) && contains(values, "0123456789") // not only Nan and Inf
}

// areMostlyNumbers reports whether the values would be numbers without one word, or without a tenth of them.
func areMostlyNumbers(values []string, options ...csvio.Option) bool {
	var numbers []string
	for i, v := range values {
		if isValue(v) {
			numbers = append(numbers, v)
		} else if i-len(numbers) >= max(len(values)/10, 1) {
			return false
		}
	}
	return len(numbers) > 1 && len(numbers) < len(values) && areNumbers(numbers, options...)
}

// areExact reports whether a type keeps all that the values have.
func areExact(t probe.Type, values []string, options ...csvio.Option) bool {
	return parses(t, values, append(slices.Clip(options), csvio.ExactNumbers())...)
}

// codePattern matches numbers that programs rarely print so, but that may be codes.
var codePattern = regexp.MustCompile(`^\d+[eE]\d+$`)

// mayBeCodes reports whether floats may be codes or versions: one looks like 12E3, or two differ only as 1.1 and 1.10 do.
func mayBeCodes(values []string, mark byte) bool {
	texts := map[string]string{}
	for _, v := range values {
		if codePattern.MatchString(v) {
			return true
		}
		if short := strings.TrimRight(v, "0"); mark == '.' && !strings.ContainsAny(v, "eE") && strings.Contains(strings.TrimSuffix(short, "."), ".") {
			if earlier, ok := texts[short]; ok && earlier != v {
				return true
			}
			texts[short] = v
		}
	}
	return false
}

const roundedNote = "A float64 would lose digits of %s, so the type is string."

// marks sorts the columns of numbers with points or commas by the decimal mark that reads them.
type marks struct {
	points, commas []*textColumn // only that mark does
	either         []*textColumn // both do, as for 1.250
	dotted         []*textColumn // a comma does, but they have only points, as in 192.168.100.200
	needsPoint     bool          // a column must be told that the mark is a point
}

func marksOf(columns []*textColumn) (m marks) {
	for _, c := range columns {
		if !contains(c.known, ".,") {
			continue
		}
		point, comma := areNumbers(c.known, csvio.DecimalMark('.')), areNumbers(c.known, csvio.DecimalMark(','))
		switch m.needsPoint = m.needsPoint || point && !areNumbers(c.known); {
		case point && comma:
			m.either = append(m.either, c)
		case point:
			m.points = append(m.points, c)
		case comma && contains(c.known, ","):
			m.commas = append(m.commas, c)
		case comma:
			m.dotted = append(m.dotted, c)
		}
	}
	return m
}

// commaIsSure reports whether the commas are more than short lists such as 2,3: a value also has points between thousands, or several have
// a comma in a file whose delimiter is that of such locales.
func (m *marks) commaIsSure(delimiter byte) bool {
	cells := 0
	for _, c := range m.commas {
		for _, v := range c.known {
			if !strings.Contains(v, ",") {
				continue
			}
			if cells++; strings.Contains(v, ".") || cells > 1 && delimiter == ';' {
				return true
			}
		}
	}
	return false
}

// hasOnlyGroups reports whether some values have separators of thousands, and none of these has the decimal mark that would prove it.
func hasOnlyGroups(values []string, mark byte) bool {
	grouped := slices.DeleteFunc(slices.Clone(values), func(v string) bool { return !strings.ContainsRune(v, rune(otherMark(mark))) })
	return len(grouped) > 0 && !contains(grouped, string(mark))
}

func otherMark(mark byte) byte { return ".,"[strings.IndexByte(",.", mark)] }

// chooseMark returns the decimal mark, and adds its option. Columns whose numbers remain ambiguous become strings.
func (in *Input) chooseMark(columns []*textColumn, delimiter byte, options *csvOptions) byte {
	if given := in.config.DecimalMark; given != "" {
		options.add(csvio.DecimalMark(rune(given[0])), "DecimalMark(%q)", given[0])
		return given[0]
	}
	m := marksOf(columns)
	hasPoints := func(c *textColumn) bool { return contains(c.known, ".") }
	sure := m.commaIsSure(delimiter)
	mark := byte('.')
	var guessed, unknown []*textColumn
	switch {
	case len(m.commas) > len(m.points) && sure:
		mark, guessed, unknown = ',', slices.Concat(m.either, m.dotted), m.points
	case len(m.commas) > len(m.points) && (delimiter == ';' || !slices.ContainsFunc(m.either, hasPoints)):
		mark, guessed, unknown = ',', m.commas, slices.Concat(m.points, m.either, m.dotted)
	default:
		unknown = m.commas
		for _, c := range m.either {
			switch {
			case delimiter != ';' && !contains(c.known, ","): // 1.250 has its usual meaning
			case len(m.points) > 0:
				guessed = append(guessed, c)
			default:
				unknown = append(unknown, c)
			}
		}
	}
	// 100,200,300 may be a list, and 1.250 among 1,5 and 2,25 may come from another locale.
	for _, c := range map[byte][]*textColumn{'.': m.points, ',': m.commas}[mark] {
		if hasOnlyGroups(c.known, mark) && !slices.Contains(guessed, c) {
			guessed = append(guessed, c)
		}
	}
	if mark == ',' || len(m.points) > 0 && m.needsPoint {
		options.add(csvio.DecimalMark(rune(mark)), "DecimalMark(%q)", mark)
	}
	in.noteColumns(textNames(guessed), "In %s, %q is taken for the decimal mark, and %q for a separator of thousands. If that is wrong, give "+
		"--decimal-mark %[3]q, or keep the text with --strings.", mark, otherMark(mark))
	in.noteColumns(textNames(unknown), "The decimal mark of %s is not certain, so the type is string. For numbers, give --decimal-mark '.' or --decimal-mark ','.")
	for _, c := range unknown {
		c.known = nil
	}
	return mark
}
