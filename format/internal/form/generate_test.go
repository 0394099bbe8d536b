package form

import (
	"database/sql"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"math/big"
	"net/netip"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"pgregory.net/rapid"

	"fletch/engine"
	"fletch/internal/base/data/decimal"
	_ "fletch/test/seed" // seeds rapid
)

// The types with methods. Each can write and read all of its values.
type (
	level   uint8     // text; a slice of it has the shape of a []byte
	id      [4]byte   // text
	shout   string    // text that differs from the string
	cents   int32     // JSON of the same kind as its shape
	day     time.Time // JSON of the same kind as its shape
	point   struct{ X, Y int8 }
	stamp   struct{ time.Time }
	label   int8             // can only be written
	lenient int8             // can only be read, by a method
	counter struct{ N int8 } // its methods have pointer receivers
	span    struct {
		From int8
		To   int8 `json:"until"`
	}
	oddly  struct{ N int8 } // IsZero has a value receiver
	seldom int8             // IsZero has a pointer receiver
)

func (l level) MarshalText() ([]byte, error) { return fmt.Appendf(nil, "level %d", l), nil }
func (l *level) UnmarshalText(text []byte) error {
	_, err := fmt.Sscanf(string(text), "level %d", (*uint8)(l))
	return err
}

func (v id) MarshalText() ([]byte, error) { return hex.AppendEncode(nil, v[:]), nil }
func (v *id) UnmarshalText(text []byte) error {
	data, err := hex.DecodeString(string(text))
	copy(v[:], data)
	return err
}

func (s shout) MarshalText() ([]byte, error) { return []byte(s + "!!!"), nil }
func (s *shout) UnmarshalText(text []byte) error {
	quiet, ok := strings.CutSuffix(string(text), "!!!")
	if *s = shout(quiet); !ok {
		return errors.New("too quiet")
	}
	return nil
}

func (c cents) MarshalJSON() ([]byte, error) { return fmt.Appendf(nil, " %.2f\n", float64(c)/100), nil }
func (c *cents) UnmarshalJSON(text []byte) error {
	if string(text) == "null" {
		*c = -1
		return nil
	}
	if !strings.Contains(string(text), ".") {
		return errors.New("no point")
	}
	f, err := strconv.ParseFloat(string(text), 64)
	*c = cents(math.Round(100 * f))
	return err
}

func (d day) MarshalJSON() ([]byte, error) { return json.Marshal(time.Time(d).Format(time.DateOnly)) }
func (d *day) UnmarshalJSON(text []byte) error {
	t, err := time.Parse(`"`+time.DateOnly+`"`, string(text))
	*d = day(t)
	return err
}

func (p point) MarshalJSON() ([]byte, error) { return json.Marshal([2]int8{p.X, p.Y}) }
func (p *point) UnmarshalJSON(text []byte) error {
	var xy [2]int8
	err := json.Unmarshal(text, &xy)
	*p = point{xy[0], xy[1]}
	return err
}

func (l label) MarshalText() ([]byte, error) { return fmt.Appendf(nil, "<%d>", l), nil }
func (l *lenient) UnmarshalJSON(text []byte) error {
	return json.Unmarshal([]byte(strings.Trim(string(text), `"`)), (*int8)(l))
}

func (c *counter) MarshalJSON() ([]byte, error)    { return json.Marshal(c.N) }
func (c *counter) UnmarshalJSON(text []byte) error { return json.Unmarshal(text, &c.N) }

func (s *span) UnmarshalJSON(text []byte) error {
	type plain span
	return json.Unmarshal(text, (*plain)(s))
}

func (n oddly) IsZero() bool   { return n.N == 1 }
func (s *seldom) IsZero() bool { return *s%2 != 0 }

// reflect.StructOf can't embed types that are not exported, or have methods.
type (
	hidden struct {
		Ab int8 `json:"cd"`
		Ef string
	}
	withHidden struct {
		hidden
		Gh bool
	}
	withEmbeddedValue struct {
		time.Month
		Ab int8 `json:",string"`
	}
)

func types(values ...any) (all []reflect.Type) {
	for _, v := range values {
		all = append(all, reflect.TypeOf(v))
	}
	return all
}

var (
	anyType = reflect.TypeFor[any]()
	// shapes have neither tags nor methods that count.
	shapes = types(false, 0, int8(0), uint8(0), uint64(0), float32(0), 0.0, "", []byte(nil), time.Time{}, time.Duration(0), decimal.Decimal[decimal.Places2]{},
		engine.Optional[int]{}, engine.Optional[string]{}, engine.Optional[[]int8]{}, sql.NullString{}, oddly{}, seldom(0), []engine.KV[string, int8]{})
	// oldTypes are further ones that have an old form.
	oldTypes = types(level(0), []level{}, id{}, shout(""), cents(0), day{}, point{}, stamp{}, label(0), lenient(0), span{}, json.RawMessage{}, json.Number(""),
		withEmbeddedValue{}, engine.Optional[level]{}, engine.Optional[span]{})
	newTypes = append(types(engine.Date(0), netip.Addr{}, new(big.Int), withHidden{}, engine.Optional[*id]{}, engine.Optional[hidden]{}, map[string]any{}), anyType)
	keyTypes = types("", 0, int8(0), uint64(0), level(0), id{}, engine.Date(0), netip.Addr{})

	goNames = []string{"Ab", "Cd", "Ef", "Gh", "Value"}
	options = []string{"", "", "", ",omitempty", ",omitzero", ",string", ",omitempty,string", ",omitzero,omitempty", ",", ",unknown"}
)

// typeMaker generates types.
type typeMaker struct {
	leaves []reflect.Type
	names  []string // in tags; nil: there are no tags
	old    bool     // only what has an old form
}

// record returns a struct. It has a tag, unless there are none.
func (m typeMaker) record(t *rapid.T) reflect.Type {
	fields := m.fields(t, 2, true)
	if m.names != nil && fields[0].Tag == "" {
		fields[0].Tag = `json:","`
	}
	return reflect.StructOf(fields)
}

func (m typeMaker) fields(t *rapid.T, depth int, addressable bool) (fields []reflect.StructField) {
	for _, name := range rapid.Permutation(goNames).Draw(t, "names")[:rapid.IntRange(1, 4).Draw(t, "fields")] {
		f := reflect.StructField{Name: name}
		if f.Anonymous = depth > 0 && rapid.IntRange(0, 4).Draw(t, "embedded") == 4; !f.Anonymous {
			f.Type = m.value(t, depth, addressable)
		} else if f.Name, f.Type = "In"+name, reflect.StructOf(m.fields(t, depth-1, addressable)); !m.old && rapid.Bool().Draw(t, "pointer") {
			f.Type = reflect.PointerTo(f.Type)
		}
		if m.names != nil && rapid.Bool().Draw(t, "tagged") && (!f.Anonymous || rapid.Bool().Draw(t, "tagged")) {
			if tag := rapid.SampledFrom(m.names).Draw(t, "name") + rapid.SampledFrom(options).Draw(t, "options"); tag != "" {
				f.Tag = reflect.StructTag("json:" + strconv.Quote(tag))
			}
		}
		fields = append(fields, f)
	}
	return fields
}

// value returns a type. Where a value is not addressable, encoding/json ignores methods with pointer receivers.
func (m typeMaker) value(t *rapid.T, depth int, addressable bool) reflect.Type {
	switch kind := rapid.IntRange(0, 9).Draw(t, "kind"); {
	case depth == 0:
	case kind == 4:
		return reflect.StructOf(m.fields(t, depth-1, addressable))
	case kind == 5:
		return reflect.SliceOf(m.value(t, depth-1, true))
	case kind == 6:
		return reflect.ArrayOf(2, m.value(t, depth-1, addressable))
	case kind == 7 && !m.old:
		return reflect.PointerTo(m.value(t, depth-1, true))
	case kind == 8 && !m.old:
		return reflect.MapOf(pick(t, keyTypes), m.value(t, depth-1, false))
	case kind == 9 && addressable && m.names != nil:
		return reflect.TypeFor[counter]()
	}
	return pick(t, m.leaves)
}

// pick is rapid.SampledFrom without its preference for the first values.
func pick[T any](t *rapid.T, values []T) T {
	return values[(rapid.Uint64().Draw(t, "pick")*0x9e3779b97f4a7c15>>32)%uint64(len(values))]
}

var (
	texts = []string{"", "k", "null", "12", `"k"`, "<k&>", "ü\u2028\x00\n\\", " k "}
	raws  = []string{`null`, `1.50`, `-12345678901234567890e400`, `"k<\u00e9"`, `true`, `[]`, `{}`, `[1, {"k": null, "j": [ ]}]`, "{\n\"k\": \"\"}"}
)

// fill sets a value. A quarter of the values stay zero.
func fill(t *rapid.T, v reflect.Value) {
	if v = reflect.NewAt(v.Type(), v.Addr().UnsafePointer()).Elem(); rapid.IntRange(0, 3).Draw(t, "zero") == 3 || fillSpecial(t, v) {
		return
	}
	switch kind := v.Kind(); {
	case kind == reflect.Bool:
		v.SetBool(true)
	case v.CanInt():
		v.SetInt(rapid.Int64().Draw(t, "int"))
	case v.CanUint():
		v.SetUint(rapid.Uint64().Draw(t, "uint"))
	case v.CanFloat():
		v.SetFloat(rapid.Float64Range(-1e30, 1e30).Draw(t, "float"))
	case kind == reflect.String:
		v.SetString(pick(t, texts))
	case kind == reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fill(t, v.Elem())
	case kind == reflect.Struct:
		for _, field := range v.Fields() {
			fill(t, field)
		}
	case kind == reflect.Map:
		v.Set(reflect.MakeMap(v.Type()))
		for range rapid.IntRange(0, 3).Draw(t, "entries") {
			key, value := reflect.New(v.Type().Key()).Elem(), reflect.New(v.Type().Elem()).Elem()
			fill(t, key)
			fill(t, value)
			v.SetMapIndex(key, value)
		}
	default:
		if n := rapid.IntRange(0, 3).Draw(t, "elements"); kind == reflect.Slice {
			v.Set(reflect.MakeSlice(v.Type(), n, n))
		}
		for i := range v.Len() {
			fill(t, v.Index(i))
		}
	}
}

func fillSpecial(t *rapid.T, v reflect.Value) bool {
	n := func() int64 { return rapid.Int64Range(-1e9, 1e9).Draw(t, "n") }
	switch p := v.Addr().Interface().(type) {
	case *time.Time:
		*p = time.Unix(n(), n()).UTC()
	case *day:
		*p = day(time.Unix(n(), 0).UTC().Truncate(24 * time.Hour))
	case *engine.Date:
		*p = engine.Date(n() % 100_000)
	case *decimal.Decimal[decimal.Places2]:
		*p = decimal.Of[decimal.Places2](n()).Div(decimal.Of[decimal.Places0](100))
	case *netip.Addr:
		*p = netip.AddrFrom4([4]byte{10, 0, 0, byte(n())})
	case *big.Int:
		p.Lsh(big.NewInt(n()), 70)
	case *json.Number:
		*p = json.Number(pick(t, raws[1:3]))
	case *json.RawMessage:
		*p = json.RawMessage(pick(t, raws))
	case *any:
		if text := pick(t, slices.Concat(raws, []string{"", ""})); text == "" {
			*p = pick(t, []any{1, 1e21, float32(0.1), level(1), []string{"<"}, point{1, 2}, []any(nil), (*int)(nil), json.Number("")})
		} else if err := decode(text, p); err != nil {
			t.Fatal(err)
		}
	default:
		return false
	}
	return true
}
