package jsontext

import (
	"bytes"
	"encoding/json"
	"math/big"
	"reflect"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"unicode/utf8"

	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/convert"
)

// read returns the record in text.
func read[T any](t testing.TB, text string) (v T, err error) {
	t.Helper()
	codec, err := batch.CodecOf[T]()
	if err != nil {
		t.Fatal(err)
	}
	r := NewRecords(codec.Schema(), false, func(int) error { return nil })
	in := Text{Bytes: []byte(text + "\n"), Lines: true}
	if _, err := r.Read(&in, in.Space(0)); err != nil {
		if r.Len() != 0 {
			t.Errorf("%s: a record remains after the error %v", text, err)
		}
		r.Take().Release() // it must be in order after an error
		return v, err
	}
	rec := r.Take()
	defer rec.Release()
	d := codec.NewDecoder()
	if err := d.Reset(rec); err != nil {
		t.Fatal(err)
	}
	rows := make([]T, 1)
	d.Read(rows, 0)
	return rows[0], nil
}

type one[T any] struct{ V batch.Optional[T] }

func FuzzRecords(f *testing.F) {
	for _, s := range []string{
		`{"V": 1}`, `{"v": -0.0, "V": null}`, `{"V": 30.0, "x": {"V": [1, {"a": []}]}}`, `{"V": "\ud83d\ude00\u0041\/"}`, `{"V": "\ud800"}`, `{"V": 1e-7, "V": 18446744073709551615}`,
		`{"V": 9223372036854775808}`, `{"V": 123456789012345678901234567890e-11}`, `{"V": "\t\xff"}`, `{"V": 1.7976931348623159e308}`, `{}`, `{"V": ["a", null]} ,`, `{"\u0056": true}`,
		`{"V": 4.35, "y": -Infinity}`, `{"V": 0.000000000000000000000000000000000000000000001}`,
	} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if strings.Contains(text, "\n") {
			return
		}
		// What encoding/json reads is read in the same way. Beyond that, control characters are accepted, floats that are no numbers, and
		// commas at the end.
		object, valid, ambiguous := reference(text)
		if ambiguous {
			return
		}
		if !valid {
			if _, err := read[struct{}](t, text); err == nil && !lenient(text) {
				t.Errorf("%q was read", text)
			}
			return
		}
		want, ok := object["V"]
		if altered, _ := isAltered(text); altered { // TestInvalidUTF8 has these
			if v, err := read[one[string]](t, text); err == nil && !utf8.ValidString(v.V.Value) {
				t.Errorf("%q became %q", text, v.V.Value)
			}
			return
		}
		check(t, text, want == nil, func(v string) bool {
			s, isText := want.(string)
			if !isText {
				return ok && utf8.ValidString(v)
			}
			return v == s
		}, true)
		n, isNumber := want.(json.Number)
		if !isNumber {
			return
		}
		exact, small := new(big.Rat), len(n) < 1000
		if small {
			_, small = exact.SetString(string(n))
		}
		if !small {
			return
		}
		check(t, text, false, func(v int64) bool { return exact.Cmp(new(big.Rat).SetInt64(v)) == 0 }, exact.IsInt() && exact.Num().IsInt64())
		check(t, text, false, func(v uint64) bool { return exact.Cmp(new(big.Rat).SetUint64(v)) == 0 }, exact.IsInt() && exact.Num().IsUint64())
		check(t, text, false, func(v int8) bool { return exact.Cmp(new(big.Rat).SetInt64(int64(v))) == 0 }, exact.IsInt() && exact.Num().IsInt64() && exact.Num().Int64() == int64(int8(exact.Num().Int64())))
		double, err := strconv.ParseFloat(string(n), 64)
		check(t, text, false, func(v float64) bool { return v == double }, err == nil)
		single, err := strconv.ParseFloat(string(n), 32)
		check(t, text, false, func(v float32) bool { return v == float32(single) }, err == nil)
	})
}

// check reads the field V of an object.
func check[T any](t *testing.T, text string, isNull bool, isRight func(T) bool, fits bool) {
	t.Helper()
	v, err := read[one[T]](t, text)
	switch {
	case (err == nil) != fits:
		t.Errorf("%q: %T %v, error %v", text, v.V.Value, v.V, err)
	case fits && v.V.Valid == isNull, fits && !isNull && !isRight(v.V.Value):
		t.Errorf("%q became %T %v", text, v.V.Value, v.V)
	}
}

// reference returns the object that encoding/json reads from a text. It is ambiguous if it has a value for the field V twice, as an error in
// the first one counts, too.
func reference(text string) (object map[string]any, valid, ambiguous bool) {
	trimmed := strings.Trim(text, " \t\r")
	if !json.Valid([]byte(trimmed)) || trimmed[0] != '{' {
		return nil, false, false
	}
	d := json.NewDecoder(strings.NewReader(trimmed))
	d.UseNumber()
	object = map[string]any{}
	found := 0
	for _, _ = d.Token(); d.More(); {
		name, _ := d.Token()
		var v any
		if d.Decode(&v) != nil {
			return nil, false, true
		}
		if strings.ToLower(name.(string)) == "v" {
			object["V"] = v
			found++
		}
	}
	return object, true, found > 1
}

var lastComma = regexp.MustCompile(`,[ \t\r]*(\]|}|$)`)

func lenient(text string) bool {
	return lastComma.MatchString(text) || strings.ContainsFunc(text, func(r rune) bool { return r < ' ' }) ||
		strings.Contains(text, "NaN") || strings.Contains(text, "Infinity")
}

func TestRecords(t *testing.T) {
	type inner struct {
		A int8
		B []string
	}
	type row struct {
		Name  string `fletch:"name"`
		Inner inner  `fletch:"in"`
		Maybe batch.Optional[inner]
		Pair  [2]batch.Optional[bool]
		Free  batch.Optional[string]
	}
	for text, want := range map[string]row{
		`{"name":"a","in":{"A":1,"B":["x"]},"Maybe":{"a":"2","b":null},"Pair":[true,null],"Free":{"k": [1, 2]}}`: {
			Name: "a", Inner: inner{1, []string{"x"}}, Maybe: batch.Some(inner{A: 2}), Pair: [2]batch.Optional[bool]{batch.Some(true)}, Free: batch.Some(`{"k": [1, 2]}`)},
		`{"PAIR":["false",""],"in":{"A":3.0},"NAME":12.50}`:                               {Name: "12.50", Inner: inner{A: 3}, Pair: [2]batch.Optional[bool]{batch.Some(false)}},
		`{"name":"1","name":"2","Name":"3","in":{"A":1},"in":{"A":2},"Pair":[null,null]}`: {Name: "2", Inner: inner{A: 2}},
		`{"Name":"3","NAME":"4","in":{"B":[],"A":1},"Pair":[null,null],"x":NaN}`:          {Name: "4", Inner: inner{1, []string{}}},
	} {
		got, err := read[row](t, text)
		if err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s\n got %+v, error %v\nwant %+v", text, got, err, want)
		}
	}
}

// A text may have as many arrays within each other as for encoding/json, and no more.
func TestDepth(t *testing.T) {
	nested := func(n int) string {
		return `{"x":` + string(bytes.Repeat([]byte("["), n)) + string(bytes.Repeat([]byte("]"), n)) + `}`
	}
	if _, err := read[struct{}](t, nested(convert.MaxDepth-1)); err != nil {
		t.Error(err)
	}
	if _, err := read[struct{}](t, nested(1_000_000)); err == nil || !strings.Contains(err.Error(), "too many arrays") {
		t.Errorf("error %v", err)
	}
}
