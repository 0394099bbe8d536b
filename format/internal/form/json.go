package form

import (
	"encoding/json"
	"errors"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"unsafe"

	"fletch/format/internal/jsontext"
	"fletch/internal/convert"
)

// jsonForm is the form in JSON files. It follows encoding/json for types with json tags or methods, and for everything within such structs.
type jsonForm struct {
	writing bool
	natural bool
	tagged  bool // an enclosing struct has json tags
	renamed bool // Fletch 1.7 wrote an enclosing member under another name: see unmarshaler
}

func (f jsonForm) Conversion(t reflect.Type) (*convert.Conversion, convert.Form) {
	stored := jsonForm{writing: f.writing, natural: true}
	value, text := convert.JSONOf(t), convert.TextOf(t)
	switch {
	case convert.Registered(t) != nil:
		return convert.Registered(t), stored
	case convert.IsMessage(t):
		return convert.Message(t, convert.JSONFile), f
	case isBuiltIn(t):
		return nil, nil
	case convert.IsAny(t):
		return convert.To(encodeAny, decodeAny), f
	case t == reflect.TypeFor[json.Number]():
		return convert.To(encodeNumber, decodeNumber), f
	case f.writing && value.Marshal != nil:
		return convert.To(func(p unsafe.Pointer) (convert.JSON, error) {
			data, err := value.Marshal(p)
			return convert.JSON(data), err
		}, nil), f
	case f.writing && text.Marshal != nil:
		return text.Strings(), f
	case !f.writing && (value.Unmarshal != nil || text.Unmarshal != nil):
		return convert.To(nil, newUnmarshaler(t, value, text, f.renamed).decode), f
	}
	return convert.Of(t, convert.File), stored
}

func encodeNumber(p unsafe.Pointer) (convert.JSON, error) {
	text, err := jsontext.AppendValue(nil, *(*json.Number)(p))
	return convert.JSON(text), err
}

func decodeNumber(text convert.JSON, p unsafe.Pointer) error {
	switch digits := strings.Trim(string(text), `" `); {
	case digits == "" || text == "null":
	case jsontext.IsNumber(digits):
		*(*json.Number)(p) = json.Number(digits)
	default:
		return convert.Explain(string(text), errors.New("it is not a number"))
	}
	return nil
}

func (f jsonForm) Nullable(t reflect.Type) bool { return f.natural && isSQLNull(t) }

func (f jsonForm) MapKey(t reflect.Type) *convert.Conversion {
	text := convert.TextOf(t)
	if c := convert.Registered(t); c != nil && c.As.Kind() == reflect.String {
		return c
	}
	isString := t.Kind() == reflect.String
	if f.writing && text.Marshal != nil && !isString || !f.writing && text.Unmarshal != nil {
		return text.Strings()
	}
	switch zero := reflect.Zero(t); {
	case isString:
		return convert.To(func(p unsafe.Pointer) (string, error) { return *(*string)(p), nil },
			func(name string, p unsafe.Pointer) error { *(*string)(p) = name; return nil })
	case zero.CanInt():
		return convert.To(func(p unsafe.Pointer) (string, error) {
			return strconv.FormatInt(reflect.NewAt(t, p).Elem().Int(), 10), nil
		},
			func(name string, p unsafe.Pointer) error {
				n, err := strconv.ParseInt(name, 10, t.Bits())
				reflect.NewAt(t, p).Elem().SetInt(n)
				return err
			})
	case zero.CanUint():
		return convert.To(func(p unsafe.Pointer) (string, error) {
			return strconv.FormatUint(reflect.NewAt(t, p).Elem().Uint(), 10), nil
		},
			func(name string, p unsafe.Pointer) error {
				n, err := strconv.ParseUint(name, 10, t.Bits())
				reflect.NewAt(t, p).Elem().SetUint(n)
				return err
			})
	}
	return nil
}

func (f jsonForm) Members(t reflect.Type) (members []convert.Member, ok bool) {
	if f.tagged = f.tagged || isTagged(t); f.tagged {
		for _, field := range jsonFields(t) {
			members = append(members, f.member(field))
		}
		return members, true
	}
	for field := range t.Fields() {
		if name, skip := convert.ColumnName(field); !skip {
			m := convert.Member{Name: name, Index: field.Index, Form: f}
			if k := field.Type.Kind(); k == reflect.Interface || k == reflect.Slice || k == reflect.Map { // also if it is converted
				m.Marks = map[string]string{convert.ZeroIfAbsent: ""}
			}
			members = append(members, m)
		}
	}
	return members, true
}

// member returns the column of a field of a struct that follows encoding/json.
func (f jsonForm) member(field jsonField) convert.Member {
	marks := map[string]string{convert.Field: "", convert.ZeroIfAbsent: ""}
	if goName := strings.Join(field.goName, "\n"); goName != field.name {
		marks[convert.GoName], f.renamed = goName, true
	}
	if slices.Contains(field.options, "string") && isQuotable(field.typ, f.writing) {
		marks[convert.Quoted] = ""
	}
	empty, zero := slices.Contains(field.options, "omitempty"), slices.Contains(field.options, "omitzero")
	if empty || zero {
		marks[convert.ZeroIfAbsent] = convert.Expected
	}
	m := convert.Member{Name: field.name, Index: field.index, Form: f, Marks: marks}
	switch {
	case f.writing && (empty || zero):
		m.Omit = omitter(field.typ, empty, zero)
	case field.indirect, !f.writing && (convert.Registered(field.typ) != nil || convert.IsMessage(field.typ)): // a codec gets no missing values
		m.Omit = func(unsafe.Pointer) bool { return false }
	}
	return m
}

// isQuotable reports whether the option string applies to a type.
func isQuotable(t reflect.Type, writing bool) bool {
	if t.Name() == "" && t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	value, text := convert.JSONOf(t), convert.TextOf(t)
	if writing && (value.Marshal != nil || text.Marshal != nil) {
		return false
	}
	return t.Kind() >= reflect.Bool && t.Kind() <= reflect.Float64 || t.Kind() == reflect.String
}

// omitter returns the test of the options omitempty and omitzero.
func omitter(t reflect.Type, empty, zero bool) func(p unsafe.Pointer) bool {
	type zeroer interface{ IsZero() bool }
	kind := t.Kind()
	hasLength := kind == reflect.Map || kind == reflect.Slice || kind == reflect.String || kind == reflect.Array
	indirect := kind == reflect.Pointer || kind == reflect.Interface
	byValue, byPointer := indirect && t.Implements(reflect.TypeFor[zeroer]()), reflect.PointerTo(t).Implements(reflect.TypeFor[zeroer]())
	return func(p unsafe.Pointer) bool {
		v := reflect.NewAt(t, p).Elem()
		switch {
		case empty && hasLength && v.Len() == 0, empty && !hasLength && kind != reflect.Struct && v.IsZero():
			return true
		case !zero:
			return false
		case byValue:
			return v.IsNil() || v.Interface().(zeroer).IsZero()
		case byPointer:
			return v.Addr().Interface().(zeroer).IsZero()
		}
		return v.IsZero()
	}
}
