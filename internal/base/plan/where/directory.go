package where

import (
	"slices"
	"strconv"
	"strings"

	"fletch/internal/base/text/timetext"
)

// NullDirectory is the value in a directory name that stands for null or an empty string.
const NullDirectory = "__HIVE_DEFAULT_PARTITION__"

// MayBeNull reports whether a value in a directory name stands for null in a column that is not text. DuckDB has written NULL, and Iceberg
// writes null. In a column of text it stands for itself, because it may be real data.
func MayBeNull(value string) bool { return value == "" || strings.EqualFold(value, "NULL") }

// Directory parses a Hive-style partition directory name, such as country=DE, into its column and value.
func Directory(name string) (column, value string, ok bool) {
	column, value, ok = strings.Cut(name, "=")
	return Unescape(column), Unescape(value), ok && column != ""
}

// Unescape replaces % and two hexadecimal digits by the byte that they stand for. Other percent signs stay. Package net/url would do, but
// every job would contain it.
func Unescape(s string) string {
	var out []byte
	for i := 0; i < len(s); i++ {
		c := s[i]
		if c == '%' && i+2 < len(s) {
			if v, err := strconv.ParseUint(s[i+1:i+3], 16, 8); err == nil {
				c, i = byte(v), i+2
			}
		}
		out = append(out, c)
	}
	return string(out)
}

// Excludes reports whether no record below a directory of that name can match all conditions, whatever the column's type is.
func Excludes(conditions []Condition, directory string) bool {
	column, text, ok := Directory(directory)
	return ok && slices.ContainsFunc(conditions, func(c Condition) bool {
		return strings.EqualFold(c.Column, column) && !c.MatchText(text) && !c.MatchDate(text) && (!MayBeNull(text) || !c.Match(Value{}))
	})
}

// Below returns the conditions that the names of the directories above a file do not decide. It returns false if they exclude the file.
func Below(conditions []Condition, path string) (rest []Condition, ok bool) {
	rest = conditions
	names := strings.Split(path, "/")
	for _, name := range names[:len(names)-1] {
		if column, _, named := Directory(name); named {
			if Excludes(conditions, name) {
				return nil, false
			}
			rest = slices.DeleteFunc(slices.Clone(rest), func(c Condition) bool { return strings.EqualFold(c.Column, column) })
		}
	}
	return rest, true
}

// MatchText is Match for a value in the name of a directory. It is read as the kind of value with which it is compared.
func (c *Condition) MatchText(text string) bool {
	if text == NullDirectory { // either way, no record is lost
		isText := !slices.ContainsFunc(c.Values, func(v Value) bool { return v.Kind != Text })
		return c.Match(Value{}) || isText && c.Match(Value{Kind: Text})
	}
	for _, with := range c.Values {
		if v, ok := parse(text, with.Kind); ok && with.Kind != Null {
			return c.Match(v)
		}
	}
	return c.Is == NotEqual
}

// MatchDate is MatchText for a column of dates, where midnight in any zone stands for its day and not for an instant.
func (c *Condition) MatchDate(text string) bool {
	if slices.ContainsFunc(c.Values, func(v Value) bool { return v.Kind == Time }) {
		if days, err := timetext.ParseDate([]byte(text)); err == nil {
			return c.Match(Value{Kind: Time, Int: int64(days) * 24 * 60 * 60})
		}
	}
	return c.MatchText(text)
}

func parse(text string, as Kind) (v Value, ok bool) {
	switch as {
	case Int, Uint, Float:
		if n, err := strconv.ParseInt(text, 10, 64); err == nil {
			return Value{Kind: Int, Int: n}, true
		}
		if n, err := strconv.ParseUint(text, 10, 64); err == nil { // a float would be equal to its neighbours
			return Value{Kind: Uint, Uint: n}, true
		}
		f, err := strconv.ParseFloat(text, 64)
		return Value{Kind: Float, Float: f}, err == nil
	case Bool:
		b, err := strconv.ParseBool(text)
		return BoolValue(b), err == nil
	case Time:
		t, err := timetext.Parse([]byte(text))
		return Value{Kind: Time, Int: t.Unix(), Nano: int32(t.Nanosecond())}, err == nil
	}
	return Value{Kind: Text, Text: []byte(text)}, true
}
