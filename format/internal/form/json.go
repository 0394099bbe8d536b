package form

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"unsafe"

	"fletch/format/internal/jsontext"
	"fletch/internal/base/data/convert"
)

// jsonForm is the form in JSON files. It follows encoding/json for types with json tags or methods, and for everything within such structs.
type jsonForm struct {
	writing bool
	natural bool
	tagged  bool // an enclosing struct has json tags
	current bool // a value can't have the old form, unless it is under a Go name: see old_forms.go
	// namesOnly says that no value is read in this form, so no tag is refused.
	namesOnly bool
	refused   string // the option in the tag of the current field that Fletch lacks
}

func (f jsonForm) Conversion(t reflect.Type) (*convert.Conversion, convert.Form) {
	stored := jsonForm{writing: f.writing, natural: true, current: true}
	value, text := convert.JSONOf(t), convert.TextOf(t)
	switch {
	case f.refused != "":
		return convert.Refuse(fmt.Sprintf("has the json option %s; Fletch lacks it, so remove it, "+
			"or give the enclosing struct the methods MarshalJSON and UnmarshalJSON", f.refused)), f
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
		return convert.To(nil, newUnmarshaler(t, f).decode), f
	case !f.writing && t.Kind() == reflect.Slice && t.Elem().Kind() == reflect.Uint8 && hasMethods(t.Elem()) && convert.Registered(t.Elem()) == nil:
		return convert.To(nil, func(text convert.JSON, p unsafe.Pointer) error { // base64 or an array
			return convert.Explain(string(text), json.Unmarshal([]byte(cmp.Or(text, "null")), reflect.NewAt(t, p).Interface()))
		}), f
	}
	return convert.Of(t, convert.File), stored
}

func encodeNumber(p unsafe.Pointer) (convert.JSON, error) {
	text, err := jsontext.AppendValue(nil, *(*json.Number)(p))
	return convert.JSON(text), err
}

func decodeNumber(text convert.JSON, p unsafe.Pointer) error {
	switch digits := strings.Trim(string(text), "\" \t"); {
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
	case zero.CanInt(), zero.CanUint():
		return convert.To(
			func(p unsafe.Pointer) (string, error) { return convert.NumberText(reflect.NewAt(t, p).Elem()), nil },
			func(name string, p unsafe.Pointer) error { return convert.SetNumber(reflect.NewAt(t, p).Elem(), name) })
	}
	return nil
}

func (f jsonForm) Members(t reflect.Type) (members []convert.Member, ok bool) {
	if f.tagged = f.tagged || isTagged(t) || hasMethods(t); f.tagged {
		for _, field := range allFields(t) {
			if !field.hidden {
				members = append(members, f.member(t, field))
			} else if !f.writing && !field.indirect {
				members = append(members, f.member(t, oldHiddenField(field)))
			}
		}
		return members, true
	}
	for field := range t.Fields() {
		if name, skip := convert.ColumnName(field); !skip {
			m := convert.Member{Name: name, Index: field.Index, Form: f.of(field.Type)}
			if k := field.Type.Kind(); k == reflect.Interface || k == reflect.Slice || k == reflect.Map { // also if it is converted
				m.Marks = map[string]string{convert.ZeroIfAbsent: ""}
			}
			members = append(members, m)
		}
	}
	return members, true
}

// hasMethods reports whether a type has a method that encoding/json calls.
func hasMethods(t reflect.Type) bool {
	value, text := convert.JSONOf(t), convert.TextOf(t)
	return value.Marshal != nil || value.Unmarshal != nil || text.Marshal != nil || text.Unmarshal != nil
}

// member returns the column of a field of a struct that follows encoding/json.
func (f jsonForm) member(t reflect.Type, field jsonField) convert.Member {
	marks := map[string]string{convert.Field: "", convert.ZeroIfAbsent: ""}
	if markOldNames(marks, t, field) {
		f.current = true
	}
	if slices.Contains(field.options, "string") && isQuotable(field.typ, f.writing) {
		marks[convert.Quoted] = ""
	}
	empty, zero := slices.Contains(field.options, "omitempty"), slices.Contains(field.options, "omitzero")
	if empty || zero {
		marks[convert.ZeroIfAbsent] = convert.Expected
	} else if !field.indirect && !showsAbsence(field.typ) {
		marks[convert.ZeroIfAbsent] = convert.Required
	}
	if at := slices.IndexFunc(field.options, f.refuses); at >= 0 {
		f.refused = field.options[at]
	}
	m := convert.Member{Name: field.name, Index: field.index, Form: f.of(field.typ), Marks: marks}
	switch {
	case f.writing && (empty || zero):
		m.Omit = omitter(field.typ, empty, zero)
	case !f.writing && f.hasCodec(field.typ): // it gets no missing values
		m.Omit = never
	case field.indirect:
		m.Omit, marks[convert.Embedded] = never, ""
	}
	return m
}

// refuses reports whether encoding/json would give other values than Fletch because of an option, or an error.
func (f jsonForm) refuses(option string) bool {
	matters := option == "embed" || strings.HasPrefix(option, "format:") || option == "case:strict" && !f.writing
	return matters && convert.HasJSONv2() && !f.namesOnly
}

// showsAbsence reports whether the zero value of a type means that there is no value.
func showsAbsence(t reflect.Type) bool {
	nilable := []reflect.Kind{reflect.Pointer, reflect.Slice, reflect.Map, reflect.Interface}
	return slices.Contains(nilable, t.Kind()) || convert.IsOptional(t) || isSQLNull(t)
}

// hasCodec reports whether a value, or each element of an array, is decoded from something other than its JSON.
func (f jsonForm) hasCodec(t reflect.Type) bool {
	if c, _ := f.Conversion(t); c != nil {
		return c.As != reflect.TypeFor[convert.JSON]() || convert.IsMessage(t)
	}
	return t.Kind() == reflect.Array && f.hasCodec(t.Elem())
}

func never(unsafe.Pointer) bool { return false }

// isQuotable reports whether the option string applies to a type.
func isQuotable(t reflect.Type, writing bool) bool {
	if t.Name() == "" && t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	value, text := convert.JSONOf(t), convert.TextOf(t)
	if writing && (value.Marshal != nil || text.Marshal != nil) || convert.Registered(t) != nil {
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
	if !zero || !byValue && !byPointer { // reflection would take longer than writing the value
		switch {
		case kind == reflect.String, kind == reflect.Slice && empty: // a slice begins with the same two words
			return func(p unsafe.Pointer) bool { return len(*(*string)(p)) == 0 }
		case kind == reflect.Pointer:
			return isZero[unsafe.Pointer]
		case kind == reflect.Float64:
			return isZero[float64]
		case kind <= reflect.Uint64:
			return map[uintptr]func(unsafe.Pointer) bool{1: isZero[uint8], 2: isZero[uint16], 4: isZero[uint32], 8: isZero[uint64]}[t.Size()]
		}
	}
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

func isZero[T comparable](p unsafe.Pointer) bool { return *(*T)(p) == *new(T) }
