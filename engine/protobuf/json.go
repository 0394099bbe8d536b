package protobuf

import (
	"bytes"
	"encoding/json"
	"fmt"
	"reflect"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/reflect/protopath"
	"google.golang.org/protobuf/reflect/protorange"
	"google.golang.org/protobuf/reflect/protoreflect"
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
	return empty, protojson.UnmarshalOptions{AllowPartial: true, DiscardUnknown: true}.Unmarshal([]byte(text), m.Interface())
}

func unknownFields(m protoreflect.Message) error {
	return fmt.Errorf("a message %s has unknown fields, which the file would lose: generate its code from the current .proto file, "+
		"decode it with proto.UnmarshalOptions{DiscardUnknown: true}, or write the bytes of proto.Marshal", m.Descriptor().FullName())
}
