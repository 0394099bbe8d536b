// Package protobuf lets records, fields, map values and keys be the messages that protoc-gen-go generates. A job
// imports it for this effect alone, so other jobs don't link the Protocol Buffers library:
//
//	import _ "fletch/engine/protobuf"
//
// A shuffle carries a message with its unknown fields. JSON files have it as protojson writes it.
// CSV, Parquet and Arrow files have a column for each field. Unknown fields fit into neither, so writing a message that
// has any is an error. Required fields are never checked.
//
// As keys, messages with only scalars sort by their fields, and others in a fixed but arbitrary order. The JSON reader
// skips unknown members, and an unknown name of an enum is a failed record. To write a message with unknown fields,
// generate the code again, or decode it with DiscardUnknown.
//
// # Columns
//
// Columns are nullable, and have the names of the .proto file. parquetio.Where uses these names, and so does sink.By,
// except for JSON.
//
//   - A message is a struct, a repeated field a list, and a map a map.
//   - An unset message, optional field or member of a oneof is null. In CSV, an empty string or message is also read as
//     unset.
//   - An enum is its name, or its number as text if it has none.
//   - Timestamp and Duration are stored as time.Time and time.Duration are, and a wrapper such as Int64Value as its
//     value.
//   - Any, Struct, Value, ListValue, a message without fields and a recursive field are JSON text. The job must import
//     the types in an Any.
//   - Extensions are JSON text in the column _extensions.
//
// Read files that lack a newer field with the format's option Partial, and files with other column types into a struct
// of your own.
package protobuf

import (
	"fmt"
	"reflect"
	"strings"
	"sync"
	"unsafe"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"fletch/internal/base/data/convert"
	"fletch/internal/base/data/zerocopy"
)

func init() { convert.Message = conversionOf }

// conversions has a *convert.Conversion for each usage. Checks ask for it with every record.
var conversions sync.Map

type usage struct {
	typ reflect.Type
	use convert.Use
}

func conversionOf(t reflect.Type, use convert.Use) *convert.Conversion {
	c, ok := conversions.Load(usage{t, use})
	if !ok {
		c, _ = conversions.LoadOrStore(usage{t, use}, newConversion(t, use))
	}
	return c.(*convert.Conversion)
}

// newConversion returns nil for a type that is defined from a message, as it lacks the message's methods.
func newConversion(t reflect.Type, use convert.Use) *convert.Conversion {
	zero, ok := reflect.TypeAssert[proto.Message](reflect.New(t))
	if !ok {
		return nil
	}
	var s storage
	switch d := zero.ProtoReflect().Descriptor(); use {
	case convert.Shuffle:
		return shuffled(t)
	case convert.Key:
		s = keyOf(d)
	case convert.File:
		s = messageColumn(d)
	case convert.JSONFile:
		s = jsonText
		s.typ = reflect.TypeFor[convert.JSON]()
	}
	message := func(p unsafe.Pointer) protoreflect.Value {
		return protoreflect.ValueOfMessage(messageAt(t, p).ProtoReflect())
	}
	return &convert.Conversion{
		As:     s.typ,
		Encode: func(p, stored unsafe.Pointer) error { return s.encode(message(p), reflect.NewAt(s.typ, stored).Elem()) },
		Decode: func(stored, p unsafe.Pointer) error {
			_, err := s.decode(reflect.NewAt(s.typ, stored).Elem(), message(p))
			return err
		},
	}
}

// shuffled returns the conversion of a message that moves between tasks: to the wire format.
func shuffled(t reflect.Type) *convert.Conversion {
	parse := func(data string, p unsafe.Pointer) error { return unmarshal(data, messageAt(t, p)) }
	c := convert.To(func(p unsafe.Pointer) (string, error) { return marshal(messageAt(t, p)) }, parse)
	c.Parse = parse
	c.Append = func(dst []byte, p unsafe.Pointer, sorted bool) ([]byte, error) {
		return proto.MarshalOptions{Deterministic: sorted, AllowPartial: true}.MarshalAppend(dst, messageAt(t, p))
	}
	c.Fields, c.Size = plainFields(t), sizerOf(t)
	c.Clone = func(p unsafe.Pointer) {
		copied := proto.Clone(messageAt(t, p))
		reflect.NewAt(t, p).Elem().Set(reflect.ValueOf(copied).Elem())
	}
	return c
}

// plainFields returns the fields of a message, with its unknown ones. It returns nil if only the library can read all
// of them: with a oneof, extensions or the opaque API.
func plainFields(t reflect.Type) (fields []reflect.StructField) {
	for f := range t.Fields() {
		isPlain := f.IsExported() && !strings.HasPrefix(f.Name, "XXX_") && f.Type.Kind() != reflect.Interface
		switch {
		case f.Type == stateType, f.Name == "sizeCache":
		case isPlain, f.Name == "unknownFields" && f.Type == reflect.TypeFor[[]byte]():
			fields = append(fields, f)
		default:
			return nil
		}
	}
	return fields
}

// marshal returns the wire format as a string, because reading one from a batch copies nothing.
func marshal(m proto.Message) (string, error) {
	data, err := proto.MarshalOptions{Deterministic: true, AllowPartial: true}.Marshal(m)
	return zerocopy.String(data), err
}

func unmarshal(data string, empty proto.Message) error {
	// A lazy field would grow after the message's memory was counted. Merge saves resetting an empty message.
	options := proto.UnmarshalOptions{AllowPartial: true, NoLazyDecoding: true, Merge: true}
	return options.Unmarshal(zerocopy.StringBytes(data), empty)
}

func messageAt(t reflect.Type, p unsafe.Pointer) proto.Message {
	return reflect.NewAt(t, p).Interface().(proto.Message)
}

// storage stores messages, or the values of a field, as Go values of a type that has columns.
type storage struct {
	typ    reflect.Type
	encode func(v protoreflect.Value, to reflect.Value) error
	// decode fills and returns empty if the value is a message, a list or a map.
	decode func(from reflect.Value, empty protoreflect.Value) (protoreflect.Value, error)
}

// wire stores a message in the wire format.
var wire = storage{
	typ: reflect.TypeFor[string](),
	encode: func(v protoreflect.Value, to reflect.Value) error {
		data, err := marshal(v.Message().Interface())
		to.SetString(data)
		return err
	},
	decode: func(from reflect.Value, empty protoreflect.Value) (protoreflect.Value, error) {
		return empty, unmarshal(from.String(), empty.Message().Interface())
	},
}

// keyOf stores a message as a key. The wire format has no useful order, so a message that has only scalars, such as a Timestamp, has their
// values before it.
func keyOf(d protoreflect.MessageDescriptor) storage {
	fields, n := d.Fields(), d.Fields().Len()
	var all []reflect.StructField
	for i := range n {
		f := fields.Get(i)
		if f.Message() != nil || f.IsList() {
			return wire
		}
		all = append(all, structField(string(f.Name()), scalarType(f)))
	}
	return storage{
		typ: reflect.StructOf(append(all, reflect.StructField{Name: "Wire", Type: wire.typ})),
		encode: func(v protoreflect.Value, to reflect.Value) error {
			for i := range n {
				setScalar(v.Message().Get(fields.Get(i)), to.Field(i))
			}
			return wire.encode(v, to.Field(n))
		},
		decode: func(from reflect.Value, empty protoreflect.Value) (protoreflect.Value, error) {
			return wire.decode(from.Field(n), empty)
		},
	}
}

func structField(name string, t reflect.Type) reflect.StructField {
	return reflect.StructField{Name: "X" + name, Type: t, Tag: reflect.StructTag(fmt.Sprintf("fletch:%q", name))}
}
