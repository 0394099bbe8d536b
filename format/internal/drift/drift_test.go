package drift

import (
	"strings"
	"testing"
)

func ints(names string) (columns []Column) {
	for name := range strings.FieldsSeq(names) {
		columns = append(columns, Column{Name: name, Type: "int"})
	}
	return columns
}

func structOf(name string, fields []Column) []Column {
	return []Column{{Name: name, Type: Struct, Fields: fields}}
}

func listOf(name string, fields []Column) []Column {
	return []Column{List(name, structOf("element", fields)[0])}
}

func TestUnread(t *testing.T) {
	pair := func(key, value, fields string) []Column { return append(ints(key), structOf(value, ints(fields))...) }
	stored := func(byPosition bool) []Column {
		return []Column{{Name: "m", Type: Map, Fields: pair("key", "value", "x y"), ByPosition: byPosition}}
	}
	for name, c := range map[string]struct {
		stored, fields []Column
		want           string
	}{
		"more fields":          {ints("a b"), ints("c b a"), ""},
		"fewer fields":         {ints("a b c"), ints("b"), "a c"},
		"another case":         {ints("ID"), ints("id"), ""},
		"a tag's options":      {ints("a b"), ints("a,omitempty b,net"), "b"},
		"one field, two cases": {ints("ID id"), ints("id"), "ID"},
		"a whole struct":       {structOf("s", ints("x y")), nil, "s"},
		"nested":               {listOf("s", listOf("l", ints("x y"))), listOf("S", listOf("l", ints("x"))), "s.l.y"},
		"a map by position":    {stored(true), listOf("m", pair("k", "v", "x")), "m.value.y"},
		"a map by name":        {stored(false), listOf("m", pair("k", "v", "x")), "m.key m.value"},
		"only a map's keys":    {stored(true), listOf("m", ints("key")), "m.value"},
	} {
		if got := strings.Join(Unread(c.stored, c.fields), " "); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestCompare(t *testing.T) {
	long := strings.Repeat("é", 60)
	for _, c := range []struct {
		stored, written []Column
		want            string
	}{
		{ints("a b"), ints("b a"), ""},
		{nil, []Column{{Name: "a", Nullable: true}}, ""},
		{ints("a"), ints("A"), `it adds "A"; it lacks "a"`},
		{listOf("l", ints("x y")), listOf("l", ints("y z")), `it adds "l.z"; it lacks "l.x"`},
		{structOf("s", ints("x")), listOf("s", ints("y")), `it changes "s" from struct to list of struct`},
		{structOf("s", ints("x")), structOf("s", structOf("x", nil)), `it changes "s.x" from int to struct`},
		{nil, ints("a b c d e f g h"), `it adds "a", "b", "c", "d", "e", "f", "g", "h"`},
		{nil, ints("a b c d e f g h i j"), `it adds "a", "b", "c", "d", "e", "f", "g", "h", ...`},
		{ints(long + "more \x1b"), nil, `it lacks "` + long + `", "\x1b"`},
	} {
		if got := Compare(c.stored, c.written).String(); got != c.want {
			t.Errorf("%v to %v: got %s, want %s", c.stored, c.written, got, c.want)
		}
	}
}
