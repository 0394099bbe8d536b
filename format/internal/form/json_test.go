package form

import (
	"encoding/json"
	"reflect"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/memory"
	"pgregory.net/rapid"

	"fletch/engine"
	"fletch/format/internal/jsontext"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/convert"
)

// oldForm writes what old_forms.go reads: it ignores tags and methods.
var oldForm = columns{}

// writeRows returns a line for each element of a slice.
func writeRows(f convert.Form, rows reflect.Value) (lines []string, err error) {
	codec, err := batch.RowCodecIn(rows.Type().Elem(), f)
	if err != nil {
		return nil, err
	}
	b := codec.NewBuilder(memory.DefaultAllocator)
	if err := b.Append(rows.UnsafePointer(), rows.Len()); err != nil {
		return nil, err
	}
	object := jsontext.Compile(jsontext.RecordField(codec.Schema(), false))
	object.Reset(array.RecordToStructArray(b.Record()))
	for i := range rows.Len() {
		line, err := object.Append(nil, i)
		if err != nil {
			return nil, err
		}
		lines = append(lines, string(line))
	}
	return lines, nil
}

// readRows returns a slice with an element for each line.
func readRows(f convert.Form, typ reflect.Type, lines ...string) (rows reflect.Value, err error) {
	codec, err := batch.RowCodecIn(typ, f)
	if err != nil {
		return rows, err
	}
	records := jsontext.NewRecords(codec.Schema(), codec.Scalar(), func(int) error { return nil })
	for _, line := range lines {
		if _, err := records.Read(&jsontext.Text{Bytes: []byte(line + "\n")}, 0); err != nil {
			return rows, err
		}
	}
	d := codec.NewDecoder()
	if err := d.Reset(records.Take()); err != nil {
		return rows, err
	}
	rows = reflect.MakeSlice(reflect.SliceOf(typ), len(lines), len(lines))
	return rows, batch.Catch(func() {
		for i := 1; i < len(lines); i++ { // tasks decode into memory that other records had
			d.Read(rows.Index(i-1).Addr().UnsafePointer(), i, 1)
		}
		d.Read(rows.UnsafePointer(), 0, len(lines))
	})
}

func decode(text string, to any) error {
	d := json.NewDecoder(strings.NewReader(text))
	d.UseNumber()
	return d.Decode(to)
}

func drawRows(t *rapid.T, m typeMaker) reflect.Value {
	typ := m.record(t)
	t.Log(typ)
	rows := reflect.MakeSlice(reflect.SliceOf(typ), 3, 3)
	for i := range rows.Len() {
		fill(t, rows.Index(i))
	}
	return rows
}

// check runs a property on more cases than usual, as there are many kinds of fields.
func check(t *testing.T, property func(*rapid.T)) {
	rapid.Check(t, func(t *rapid.T) {
		for range 4 {
			property(t)
		}
	})
}

var (
	tagNames = []string{"", "", "ab", "cd", "Ab", "Cd", "-", "value", "key", "é <x>", `not"valid`}
	allTypes = typeMaker{leaves: slices.Concat(shapes, oldTypes, newTypes), names: tagNames}
	// unescape undoes what the method of Optional escapes.
	unescape = strings.NewReplacer(`\u003c`, "<", `\u003e`, ">", `\u0026`, "&")
)

func TestWritesAsEncodingJSON(t *testing.T) {
	check(t, func(t *rapid.T) {
		rows := drawRows(t, allTypes)
		lines, err := writeRows(jsonForm{writing: true}, rows)
		if err != nil {
			t.Fatal(err)
		}
		for i, got := range lines {
			if want, err := convert.MarshalJSON(rows.Index(i).Addr().Interface()); err != nil || got != unescape.Replace(string(want)) {
				t.Fatalf("got  %s\nwant %s, %v", got, want, err)
			}
		}
	})
}

func TestReadsAsEncodingJSON(t *testing.T) {
	check(t, func(t *rapid.T) {
		rows := drawRows(t, allTypes)
		var lines []string
		want := rows.Slice3(0, 0, 0)
		for i := range rows.Len() {
			text, err := convert.MarshalJSON(rows.Index(i).Addr().Interface())
			if err != nil {
				t.Fatal(err)
			}
			for _, line := range []string{string(text), mutate(t, string(text))} {
				if row := reflect.New(rows.Type().Elem()); decode(line, row.Interface()) == nil {
					lines, want = append(lines, line), reflect.Append(want, row.Elem())
				}
			}
		}
		expectRows(t, want, lines)
	})
}

func expectRows(t *rapid.T, want reflect.Value, lines []string) {
	got, err := readRows(jsonForm{}, want.Type().Elem(), lines...)
	if err != nil {
		t.Fatalf("%s\n%v", strings.Join(lines, "\n"), err)
	}
	for i, line := range lines {
		if got, want := got.Index(i).Interface(), want.Index(i).Interface(); !reflect.DeepEqual(got, want) {
			t.Fatalf("%s\ngot  %+v\nwant %+v", line, got, want)
		}
	}
}

// mutate changes the members of the objects that are structs: it drops, repeats, reorders and adds some, and changes their case or makes them null.
func mutate(t *rapid.T, text string) string {
	if text[0] != '{' && text[0] != '[' {
		return text
	}
	var names, values []string
	d := json.NewDecoder(strings.NewReader(text))
	for _, _ = d.Token(); d.More(); {
		if text[0] == '{' {
			name, _ := d.Token()
			names = append(names, name.(string))
		}
		var value json.RawMessage
		if err := d.Decode(&value); err != nil {
			t.Fatal(err)
		}
		values = append(values, mutate(t, string(value)))
	}
	if text[0] == '[' {
		return "[ " + strings.Join(values, " ,\n") + "]"
	}
	var members []string
	for i, name := range names {
		add := func(name, value string) {
			members = append(members, string(jsontext.AppendString(nil, name))+" : "+value)
		}
		if !slices.Contains(tagNames[2:], name) && !slices.Contains(goNames, strings.TrimPrefix(name, "In")) {
			add(name, values[i])
			continue
		}
		switch rapid.IntRange(0, 7).Draw(t, "mutation") {
		case 1:
		case 2:
			add(name, "null")
		case 3:
			add(name, values[i])
			add(name, values[i])
		case 4:
			add("unknown", values[i])
		case 5:
			if !slices.Contains([]string{"ab", "cd", "value"}, strings.ToLower(name)) { // else it may name a field of another type
				name = strings.ToUpper(name)
			}
			fallthrough
		default:
			add(name, values[i])
		}
	}
	return "{\t" + strings.Join(rapid.Permutation(members).Draw(t, "order"), ",") + " }"
}

func TestReadsOldJSON(t *testing.T) {
	check(t, func(t *rapid.T) {
		// No tag has the Go name of another field, as the names may then not tell.
		rows := drawRows(t, typeMaker{leaves: slices.Concat(shapes, oldTypes), names: []string{"", "ab", "cd", "-", "value", "other"}, old: true})
		lines, err := writeRows(oldForm, rows)
		if err != nil {
			t.Fatal(err)
		}
		want, err := readRows(oldForm, rows.Type().Elem(), lines...)
		if err != nil {
			t.Fatal(err)
		}
		if settle(want, false) {
			expectRows(t, want, lines)
		}
	})
}

// settle clears the fields that JSON never has. It returns false if there is a value whose old form is also another value in the new form.
func settle(v reflect.Value, renamed bool) (ok bool) {
	switch v.Kind() {
	case reflect.Slice, reflect.Array:
		if v.Type() == rawMessageType {
			return renamed || !v.IsNil()
		}
		for i := range v.Len() {
			if !settle(v.Index(i), renamed) {
				return false
			}
		}
	case reflect.Struct:
		for f, value := range v.Fields() {
			name, options, _ := strings.Cut(f.Tag.Get("json"), ",")
			switch renamed := renamed || name != "" || f.Anonymous; {
			case !f.IsExported():
			case f.Tag.Get("json") == "-":
				value.SetZero()
			case !renamed && strings.Contains(options, "string") && value.Kind() == reflect.String && json.Valid([]byte(value.String())), !settle(value, renamed):
				return false
			}
		}
	}
	return true
}

// FuzzRead has columns of each kind. What both read is equal, unless the text has a name that this package reads differently.
func FuzzRead(f *testing.F) {
	type Inner struct {
		F0 *int8  `json:"p,string"`
		F1 string `json:"s,string"`
	}
	type row struct {
		*Inner
		F2 map[int8]level          `json:"m"`
		F3 any                     `json:"a"`
		F4 json.RawMessage         `json:"r"`
		F5 []level                 `json:"l"`
		F6 *span                   `json:"o"`
		F7 json.Number             `json:"n"`
		F8 map[string][]*[2]string `json:"t"`
		F9 engine.Optional[point]  `json:"x"`
	}
	for _, s := range []string{
		`{"p":"1","s":"\"a\"","m":{"-1":"level 2"},"a":[1e3,{"b":null}],"r":{ },"l":"AQI=","o":{"until":1},"n":"1.5","t":{"":[null,["a","b"]]},"x":[1,2]}`,
		`{"Inner":{"F0":1,"F1":"a"},"F2":{"1":2},"F4":"MTIz","F5":[1],"F6":{"From":1,"To":2},"F9":{"X":1,"Y":2}}`, `{"P":null,"m":{"1":"level 1","1":1},"a":NaN,}`,
		"{\"s\":\"\\\"\xe9\\\"\",\"a\":[{\"\xff\":\"\xe2\x82\"}],\"r\":\"\xe9\",\"t\":{\"\xe9\":[[\"\xed\xa0\x80\",\"\\ud800\"]]}}",
	} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, text string) {
		got, err := readRows(jsonForm{}, reflect.TypeFor[row](), text)
		var want row
		if !strings.HasPrefix(text, "{") || decode(text, &want) != nil || hasOddNames(text) {
			return
		}
		if err != nil && (!utf8.ValidString(text) || strings.Contains(err.Error(), "half a surrogate pair")) {
			return
		}
		if err != nil && !strings.Contains(err.Error(), "null is not") && !strings.Contains(err.Error(), "field t") && !strings.Contains(text, `"null"`) {
			t.Errorf("%s: %v", text, err)
		}
		if err == nil && !reflect.DeepEqual(got.Index(0).Interface(), want) && !strings.Contains(text, `"null"`) {
			t.Errorf("%s\ngot  %+v\nwant %+v", text, got.Index(0), want)
		}
	})
}

// hasOddNames reports whether an object has a name twice, a Go name, or one that is not ASCII.
func hasOddNames(text string) bool {
	seen := map[string]bool{}
	d := json.NewDecoder(strings.NewReader(text))
	for _, _ = d.Token(); d.More(); _ = d.Decode(new(json.RawMessage)) {
		token, _ := d.Token()
		name := strings.ToLower(token.(string))
		if seen[name] || len(name) > 1 {
			return true
		}
		seen[name] = true
	}
	return false
}

func TestTypesWithoutTagsAndMethodsKeepTheirForm(t *testing.T) {
	check(t, func(t *rapid.T) {
		rows := drawRows(t, typeMaker{leaves: shapes, old: true})
		old, _ := writeRows(oldForm, rows)
		if got, err := writeRows(jsonForm{writing: true}, rows); err != nil || !slices.Equal(got, old) {
			t.Fatalf("got  %s, %v\nwant %s", got, err, old)
		}
		for _, line := range append(old, mutate(t, old[0]), mutate(t, old[1])) {
			want, wantErr := readRows(oldForm, rows.Type().Elem(), line)
			got, err := readRows(jsonForm{}, rows.Type().Elem(), line)
			if !reflect.DeepEqual(err, wantErr) || err == nil && !reflect.DeepEqual(got.Interface(), want.Interface()) {
				t.Fatalf("%s\ngot  %+v, %v\nwant %+v, %v", line, got, err, want, wantErr)
			}
		}
	})
}
