package form

import (
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"fletch/internal/base/data/convert"
	"fletch/internal/base/data/decimal"
)

// jsonField is a field of a struct, or of a struct embedded in it, as encoding/json sees it.
type jsonField struct {
	name    string
	index   []int
	typ     reflect.Type
	goName  []string // its name in CSV, after those of the embedded structs
	named   bool     // by a tag
	options []string
	// indirect says that it is behind an embedded pointer.
	indirect bool
	// hidden says that another field has its name, so encoding/json ignores it.
	hidden bool
}

// allFields returns the fields of a struct by the rules of encoding/json, in their order. Of several with one name, the
// least deeply embedded one wins, then one that a tag names. If that leaves several, all are hidden.
func allFields(t reflect.Type) []jsonField {
	all := appendFields(nil, t, jsonField{})
	for i, f := range all {
		all[i].hidden = slices.ContainsFunc(all, func(other jsonField) bool {
			return other.name == f.name && !slices.Equal(other.index, f.index) &&
				(len(other.index) < len(f.index) || len(other.index) == len(f.index) && (other.named || !f.named))
		})
	}
	return all
}

func appendFields(all []jsonField, t reflect.Type, within jsonField) []jsonField {
	for f := range t.Fields() {
		goName, skip := convert.ColumnName(f)
		tag := jsonTag(f)
		if skip || tag == "-" {
			continue
		}
		field := jsonField{
			name: goName, typ: f.Type, named: f.Tag.Get("fletch") != "", indirect: within.indirect,
			index: slices.Concat(within.index, f.Index), goName: append(slices.Clip(within.goName), goName),
		}
		parts := strings.Split(tag, ",")
		field.options = parts[1:]
		if name := nameIn(parts[0]); name != "" {
			field.name, field.named = name, true
		}
		if embedded, ok := embeddedStruct(f); ok && !field.named {
			field.indirect = field.indirect || f.Type.Kind() == reflect.Pointer
			all = appendFields(all, embedded, field)
		} else {
			all = append(all, field)
		}
	}
	return all
}

// jsonTag returns a field's json tag, unless it has a fletch tag.
func jsonTag(f reflect.StructField) string {
	if f.Tag.Get("fletch") != "" {
		return ""
	}
	return f.Tag.Get("json")
}

// nameIn returns the name that encoding/json takes from the first part of a tag, or "". Which characters it accepts
// depends on the version of Go, so this asks it.
func nameIn(part string) string {
	const unnamed = "NoNameInTheTag"
	tag := reflect.StructTag(fmt.Sprintf("json:%q", part+","))
	probe := reflect.StructOf([]reflect.StructField{{Name: unnamed, Type: reflect.TypeFor[bool](), Tag: tag}})
	text, _ := marshal(reflect.New(probe))
	name, err := strconv.Unquote(strings.TrimSuffix(strings.TrimPrefix(text, "{"), ":false}"))
	if err != nil || name == unnamed {
		return ""
	}
	return name
}

// embeddedStruct returns the struct whose fields a field adds to the enclosing one. A struct that encodes itself stays one value.
func embeddedStruct(f reflect.StructField) (reflect.Type, bool) {
	t := f.Type
	if t.Kind() == reflect.Pointer && convert.Registered(t) == nil {
		t = t.Elem()
	}
	return t, f.Anonymous && isStruct(t) && convert.JSONOf(t).Marshal == nil && convert.TextOf(t).Marshal == nil
}

// isStruct reports whether a type is stored as its fields.
func isStruct(t reflect.Type) bool {
	return t.Kind() == reflect.Struct && !convert.IsTime(t) && !decimal.Is(t) && !convert.IsOptional(t) && convert.Of(t, convert.File) == nil
}

// isTagged reports whether a struct, or one that it embeds, has a json tag that counts.
func isTagged(t reflect.Type) bool {
	for f := range t.Fields() {
		if _, skip := convert.ColumnName(f); skip {
			continue
		}
		if embedded, ok := embeddedStruct(f); jsonTag(f) != "" || ok && f.Tag.Get("fletch") == "" && isTagged(embedded) {
			return true
		}
	}
	return false
}
