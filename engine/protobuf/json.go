package protobuf

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"reflect"
	"strings"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/reflect/protopath"
	"google.golang.org/protobuf/reflect/protorange"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"fletch/internal/base/data/convert"
)

// jsonText stores a message as protojson does.
var jsonText = storage{typ: reflect.TypeFor[string](), encode: encodeJSON, decode: decodeJSON}

func encodeJSON(v protoreflect.Value, to reflect.Value) error {
	// protojson would drop unknown fields.
	if err := protorange.Range(v.Message(), func(p protopath.Values) error {
		if p.Index(-1).Step.Kind() == protopath.UnknownAccessStep {
			return unknownFields(p.Index(-2).Value.Message())
		}
		return nil
	}); err != nil {
		return err
	}
	text, err := protojson.MarshalOptions{AllowPartial: true}.Marshal(v.Message().Interface())
	if err != nil {
		return err
	}
	// protojson adds spaces that differ from one build to the next.
	compact := bytes.NewBuffer(make([]byte, 0, len(text)))
	err = json.Compact(compact, text)
	to.SetString(compact.String())
	return err
}

func decodeJSON(from reflect.Value, empty protoreflect.Value) (protoreflect.Value, error) {
	text, m := from.String(), empty.Message()
	if text == "" || text == "null" && m.Descriptor().FullName() != "google.protobuf.Value" {
		return empty, nil
	}
	data, options := []byte(text), protojson.UnmarshalOptions{AllowPartial: true}
	if options.Unmarshal(data, m.Interface()) == nil {
		return empty, nil
	}
	// The option that skips unknown members also drops unknown enum names, which would pass for the zero value.
	options.DiscardUnknown = true
	if err := options.Unmarshal(data, m.Interface()); err != nil {
		return empty, err
	}
	var value any
	decoder := json.NewDecoder(bytes.NewReader(data))
	decoder.UseNumber() // a skipped number need not fit a float
	if err := decoder.Decode(&value); err != nil {
		return empty, err
	}
	return empty, checkEnums(value, m.Descriptor())
}

// checkEnums returns an error if the JSON of a message has a name that its enum lacks.
func checkEnums(value any, d protoreflect.MessageDescriptor) error {
	object, _ := value.(map[string]any)
	switch d.FullName() {
	case "google.protobuf.Struct", "google.protobuf.Value": // their members are not their fields
		return nil
	case "google.protobuf.Any":
		url, _ := object["@type"].(string)
		if held, err := protoregistry.GlobalTypes.FindMessageByURL(url); err == nil {
			if held.Descriptor() == d {
				value = object["value"]
			}
			return checkEnums(value, held.Descriptor())
		}
	}
	for _, name := range convert.SortedNames(object) {
		f := cmp.Or(d.Fields().ByJSONName(name), d.Fields().ByTextName(name))
		if inner, isExtension := strings.CutPrefix(name, "["); isExtension {
			full := protoreflect.FullName(strings.TrimSuffix(inner, "]"))
			if x, err := protoregistry.GlobalTypes.FindExtensionByName(full); err == nil {
				f = x.TypeDescriptor()
			}
		}
		if err := checkField(object[name], f); err != nil {
			return err
		}
	}
	return nil
}

// checkField is checkEnums for the value of a field, which is nil if it is unknown.
func checkField(value any, f protoreflect.FieldDescriptor) (err error) {
	list, isList := value.([]any)
	name, isString := value.(string)
	switch {
	case f == nil:
	case f.IsMap():
		entries, _ := value.(map[string]any)
		for _, key := range convert.SortedNames(entries) {
			err = cmp.Or(err, checkField(entries[key], f.MapValue()))
		}
	case isList:
		for _, element := range list {
			err = cmp.Or(err, checkField(element, f))
		}
	case f.Message() != nil:
		return checkEnums(value, f.Message())
	case isString && f.Enum() != nil && f.Enum().Values().ByName(protoreflect.Name(name)) == nil:
		return fmt.Errorf("%.60q is not a value of the enum %s: generate its code from the current .proto file",
			name, f.Enum().FullName())
	}
	return err
}

func unknownFields(m protoreflect.Message) error {
	return fmt.Errorf("a message %s has unknown fields, which the file would lose: generate its code from the current .proto file, "+
		"decode it with proto.UnmarshalOptions{DiscardUnknown: true}, or write the bytes of proto.Marshal", m.Descriptor().FullName())
}
