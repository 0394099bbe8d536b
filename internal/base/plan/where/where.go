// Package where represents filters on columns as plain data. Formats evaluate them against statistics, to skip what can't match, and
// against the values themselves. Listings evaluate them against directory names. It knows neither files nor records.
package where

import (
	"bytes"
	"cmp"
	"encoding"
	"encoding/json"
	"fmt"
	"math"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Condition compares a column with values. A row without a value matches no condition, except that it equals nil.
type Condition struct {
	Column string     `json:"column"`
	Is     Comparison `json:"is"`
	Values []Value    `json:"values"` // more than one only for Equal and NotEqual: one of them, or none of them
}

// Comparison is an operator.
type Comparison string

// The comparisons.
const (
	Equal        Comparison = "="
	NotEqual     Comparison = "!="
	Less         Comparison = "<"
	LessEqual    Comparison = "<="
	Greater      Comparison = ">"
	GreaterEqual Comparison = ">="
)

var comparisons = []Comparison{Equal, NotEqual, Less, LessEqual, Greater, GreaterEqual}

// Kind is the kind of a Value.
type Kind uint8

// The kinds of values. Int, Uint and Float can be compared with each other.
const (
	Null Kind = iota
	Int
	Uint
	Float
	Text
	Bool
	Time
)

func (k Kind) String() string {
	return [...]string{"nil", "a number", "a number", "a number", "a string", "a bool", "a time"}[k]
}

// Value is a value of any kind.
type Value struct {
	Kind  Kind    `json:"kind"`
	Int   int64   `json:"int,omitempty"` // of an Int; the seconds since 1970 of a Time; 0 or 1 of a Bool
	Uint  uint64  `json:"uint,omitempty"`
	Nano  int32   `json:"nano,omitempty"` // of a Time
	Float float64 `json:"float,omitempty"`
	Text  []byte  `json:"text,omitempty"` // of a Text; the digits of a Float that was a decimal, or a float32 with a fraction
}

// New returns a condition with values of Go types.
func New(column, comparison string, values []any) (Condition, error) {
	c := Condition{Column: column, Is: Comparison(comparison)}
	fail := func(format string, args ...any) (Condition, error) {
		return c, fmt.Errorf("the condition on column %q %s", column, fmt.Sprintf(format, args...))
	}
	if !slices.Contains(comparisons, c.Is) {
		return fail("compares with %q: use one of %s %s %s suffix contains if (= with several values is SQL's IN)", comparison, strings.Join(words(comparisons), " "), between, prefix)
	}
	many := c.Is == Equal || c.Is == NotEqual
	if len(values) == 0 || len(values) > 1 && !many {
		return fail("has %d values: only =, !=, between, prefix, suffix and contains take more than one", len(values))
	}
	for _, v := range values {
		value, ok := valueOf(v)
		if !ok && reflect.ValueOf(v).Kind() == reflect.Slice {
			return fail("compares with a %T: pass each value as an argument, or a []any followed by three dots", v)
		}
		if reflect.ValueOf(v).Kind() == reflect.Func && !ok {
			return fail(`compares with a function: use the comparison "if"`)
		}
		if !ok || value.Kind == Null && !many {
			return fail("compares with %v of type %T: use numbers, engine.Decimals, strings, []byte, bools, dates, times and types with MarshalText, and nil for = and !=", v, v)
		}
		c.Values = append(c.Values, value)
	}
	return c, nil
}

// String returns the condition as messages show it.
func (c *Condition) String() string {
	var values []string
	for _, v := range c.Values {
		values = append(values, v.String())
	}
	return fmt.Sprintf("%s %s %s", c.Column, c.Is, strings.Join(values, ", "))
}

// Encode returns the condition for another process.
func (c *Condition) Encode() []byte {
	text, err := json.Marshal(c)
	if err != nil {
		panic(err) // impossible: New accepts no float without JSON
	}
	return text
}

// Decode returns a condition that Encode has written. It refuses what New would refuse.
func Decode(text []byte) (c Condition, err error) {
	if err := json.Unmarshal(text, &c); err != nil {
		return c, fmt.Errorf("a condition on a column: %w", err)
	}
	many := c.Is == Equal || c.Is == NotEqual
	wrong := func(v Value) bool { return v.Kind > Time || v.Kind == Null && !many }
	if !slices.Contains(comparisons, c.Is) || len(c.Values) == 0 || len(c.Values) > 1 && !many || slices.ContainsFunc(c.Values, wrong) {
		return c, fmt.Errorf("the condition on column %.100q is not valid", c.Column)
	}
	return c, nil
}

func words(of []Comparison) (out []string) {
	for _, c := range of {
		out = append(out, string(c))
	}
	return out
}

// decimal is an engine.Decimal.
type decimal interface {
	Float64() float64
	String() string
	MarshalJSON() ([]byte, error)
}

// isDate recognises engine.Date, whose package this one may not import.
func isDate(t reflect.Type) bool {
	return t.PkgPath() == "fletch/internal/base/data/batch" && t.Name() == "Date"
}

func valueOf(v any) (Value, bool) {
	switch v := v.(type) {
	case nil:
		return Value{}, true
	case time.Time:
		return Value{Kind: Time, Int: v.Unix(), Nano: int32(v.Nanosecond())}, true
	case []byte:
		return Value{Kind: Text, Text: v}, true
	case decimal:
		const floatError = 1e-15 // relative
		if printed, err := strconv.ParseFloat(v.String(), 64); err == nil && math.Abs(printed-v.Float64()) <= floatError*math.Abs(printed) {
			return DecimalValue(v.String())
		}
		return basic(reflect.ValueOf(v.Float64())) // the job's own type, whose text may be rounded or have a currency
	}
	if value, ok := basic(reflect.ValueOf(v)); value.Kind != Null {
		return value, ok
	}
	if m, ok := v.(encoding.TextMarshaler); ok && (reflect.TypeOf(v).Kind() != reflect.Pointer || !reflect.ValueOf(v).IsNil()) {
		text, err := m.MarshalText()
		return Value{Kind: Text, Text: text}, err == nil
	}
	return Value{}, false
}

// DecimalValue returns the exact value of a text such as 12.50, or false if that is no number.
func DecimalValue(text string) (Value, bool) {
	whole, fraction, _ := strings.Cut(text, ".")
	if n, err := strconv.ParseInt(whole, 10, 64); err == nil && strings.Trim(fraction, "0") == "" {
		return Value{Kind: Int, Int: n}, true // a float would be equal to its neighbours
	}
	nearest, err := strconv.ParseFloat(text, 64)
	return Value{Kind: Float, Float: nearest, Text: []byte(text)}, err == nil
}

// Underlying returns the value of a number, a string, a date or a time, whatever other methods its type has.
func Underlying(r reflect.Value) (Value, bool) {
	if r.Type() == reflect.TypeFor[time.Time]() {
		return valueOf(r.Interface())
	}
	return basic(r)
}

// basic returns Null unless the value is of one of Go's basic kinds.
func basic(r reflect.Value) (Value, bool) {
	switch {
	case isDate(r.Type()): // as in SQL, a date is compared as the midnight at which it begins
		return Value{Kind: Time, Int: r.Int() * 24 * 60 * 60}, true
	case r.CanInt():
		return Value{Kind: Int, Int: r.Int()}, true
	case r.CanUint():
		return Value{Kind: Uint, Uint: r.Uint()}, true
	case r.CanFloat():
		value := Value{Kind: Float, Float: r.Float()}
		if r.Kind() == reflect.Float32 && value.Float != math.Trunc(value.Float) {
			value.Text = strconv.AppendFloat(nil, value.Float, 'g', -1, 32)
		}
		return value, !math.IsNaN(r.Float()) && !math.IsInf(r.Float(), 0)
	case r.Kind() == reflect.String:
		return Value{Kind: Text, Text: []byte(r.String())}, true
	case r.Kind() == reflect.Bool:
		return BoolValue(r.Bool()), true
	}
	return Value{}, false
}

func (v Value) String() string {
	switch v.Kind {
	case Null:
		return "nil"
	case Int:
		return strconv.FormatInt(v.Int, 10)
	case Uint:
		return strconv.FormatUint(v.Uint, 10)
	case Float:
		if v.Text != nil {
			return string(v.Text)
		}
		return strconv.FormatFloat(v.Float, 'g', -1, 64)
	case Bool:
		return strconv.FormatBool(v.Int != 0)
	case Time:
		return time.Unix(v.Int, int64(v.Nano)).UTC().Format(time.RFC3339Nano)
	}
	return strconv.Quote(string(v.Text))
}

// BoolValue returns the value of a bool.
func BoolValue(v bool) Value {
	if v {
		return Value{Kind: Bool, Int: 1}
	}
	return Value{Kind: Bool}
}

// IsNumber reports whether the value is an Int, a Uint or a Float.
func (v Value) IsNumber() bool { return v.Kind >= Int && v.Kind <= Float }

// Comparable reports whether the two values can be compared. Nothing is comparable with Null.
func (v Value) Comparable(o Value) bool {
	return v.Kind != Null && (v.Kind == o.Kind || v.IsNumber() && o.IsNumber())
}

// Compare returns a negative number, zero or a positive number for comparable values. NaN is less than all others.
func (v Value) Compare(o Value) int {
	switch {
	case v.Kind == Text:
		return bytes.Compare(v.Text, o.Text)
	case v.Kind == Time:
		return cmp.Or(cmp.Compare(v.Int, o.Int), cmp.Compare(v.Nano, o.Nano))
	case v.Kind == Bool || v.Kind == Int && o.Kind == Int:
		return cmp.Compare(v.Int, o.Int)
	case v.Kind == Uint && o.Kind == Uint:
		return cmp.Compare(v.Uint, o.Uint)
	case v.Kind == Int && o.Kind == Uint:
		if v.Int < 0 {
			return -1
		}
		return cmp.Compare(uint64(v.Int), o.Uint)
	case v.Kind == Uint && o.Kind == Int:
		return -o.Compare(v)
	}
	if c := cmp.Compare(v.float(), o.float()); c != 0 || v.Kind == o.Kind {
		return c
	}
	if v.Kind == Float {
		return -o.compareRounded(v.Float)
	}
	return v.compareRounded(o.Float)
}

// compareRounded compares an Int or a Uint with the float that it is rounded to. Above 2^53 they can differ.
func (v Value) compareRounded(f float64) int {
	switch {
	case v.Kind == Int && f < 1<<63:
		return cmp.Compare(v.Int, int64(f))
	case v.Kind == Uint && f < 1<<64:
		return cmp.Compare(v.Uint, uint64(f))
	}
	return -1
}

func (v Value) float() float64 {
	switch v.Kind {
	case Int:
		return float64(v.Int)
	case Uint:
		return float64(v.Uint)
	}
	return v.Float
}

// Match reports whether a value of the column matches. Null stands for a missing value.
func (c *Condition) Match(v Value) bool {
	if v.Kind == Null {
		is := slices.ContainsFunc(c.Values, func(w Value) bool { return w.Kind == Null })
		return is && c.Is == Equal
	}
	isNaN := v.Kind == Float && v.Float != v.Float
	equals := func(w Value) bool { return w.Kind != Null && !isNaN && v.Compare(w) == 0 }
	switch c.Is {
	case Equal:
		return slices.ContainsFunc(c.Values, equals)
	case NotEqual:
		return !slices.ContainsFunc(c.Values, equals)
	}
	return !isNaN && c.holds(v.Compare(c.Values[0]))
}

func (c *Condition) holds(compared int) bool {
	switch c.Is {
	case Less:
		return compared < 0
	case LessEqual:
		return compared <= 0
	case Greater:
		return compared > 0
	default:
		return compared >= 0
	}
}
