package protobuf

import (
	"errors"
	"fmt"
	"reflect"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/timestamppb"
)

// messageColumn stores a message in CSV, Parquet and Arrow files.
func messageColumn(d protoreflect.MessageDescriptor) storage {
	var s storage
	switch file, name := d.ParentFile().Path(), d.FullName(); {
	case file == "google/protobuf/wrappers.proto":
		s = wrapperColumn(d.Fields().Get(0))
	case file == "google/protobuf/struct.proto", name == "google.protobuf.Any", d.Fields().Len() == 0: // Parquet has no empty structs
		return jsonText
	case name == "google.protobuf.Timestamp":
		s = timeColumn
	case name == "google.protobuf.Duration":
		s = durationColumn
	default:
		s = structColumn(d)
	}
	encode := s.encode
	s.encode = func(v protoreflect.Value, to reflect.Value) error {
		if len(v.Message().GetUnknown()) > 0 {
			return unknownFields(v.Message())
		}
		return encode(v, to)
	}
	return s
}

// structColumn has a column for each field, and one for all extensions if the message allows any.
func structColumn(d protoreflect.MessageDescriptor) storage {
	fields, n := d.Fields(), d.Fields().Len()
	var columns []storage
	var all []reflect.StructField
	for i := range n {
		columns = append(columns, fieldColumn(fields.Get(i)))
		all = append(all, structField(string(fields.Get(i).Name()), columns[i].typ))
	}
	extensible := d.ExtensionRanges().Len() > 0
	if extensible {
		all = append(all, structField("_extensions", reflect.PointerTo(jsonText.typ)))
	}
	return storage{
		typ: reflect.StructOf(all),
		encode: func(v protoreflect.Value, to reflect.Value) error {
			m := v.Message()
			for i, column := range columns {
				if f := fields.Get(i); !f.HasPresence() || m.Has(f) {
					if err := column.encode(m.Get(f), to.Field(i)); err != nil {
						return fmt.Errorf("%s: %w", f.Name(), err)
					}
				}
			}
			if extensible {
				return encodeExtensions(m, to.Field(n))
			}
			return nil
		},
		decode: func(from reflect.Value, empty protoreflect.Value) (protoreflect.Value, error) {
			if extensible && !from.Field(n).IsNil() { // first, as it resets the message
				if _, err := jsonText.decode(from.Field(n).Elem(), empty); err != nil {
					return empty, fmt.Errorf("_extensions: %w", err)
				}
			}
			for i, column := range columns {
				if err := decodeField(column, from.Field(i), empty.Message(), fields.Get(i)); err != nil {
					return empty, fmt.Errorf("%s: %w", fields.Get(i).Name(), err)
				}
			}
			return empty, nil
		},
	}
}

func decodeField(column storage, from reflect.Value, m protoreflect.Message, f protoreflect.FieldDescriptor) error {
	if from.IsNil() || (f.IsList() || f.IsMap()) && from.Len() == 0 {
		return nil
	}
	if oneof := f.ContainingOneof(); oneof != nil && m.WhichOneof(oneof) != nil {
		return fmt.Errorf("%s has a value too, but only one field of the oneof %s may", m.WhichOneof(oneof).Name(), oneof.Name())
	}
	v, err := column.decode(from, m.NewField(f))
	if err == nil {
		m.Set(f, v)
	}
	return err
}

func encodeExtensions(m protoreflect.Message, to reflect.Value) error {
	extensions := m.New()
	m.Range(func(f protoreflect.FieldDescriptor, v protoreflect.Value) bool {
		if f.IsExtension() {
			extensions.Set(f, v)
			to.Set(reflect.New(jsonText.typ))
		}
		return true
	})
	if to.IsNil() {
		return nil
	}
	return jsonText.encode(protoreflect.ValueOfMessage(extensions), to.Elem())
}

// wrapperColumn stores a message such as Int64Value as its only field.
func wrapperColumn(f protoreflect.FieldDescriptor) storage {
	value := valueColumn(f)
	return storage{
		typ:    value.typ,
		encode: func(v protoreflect.Value, to reflect.Value) error { return value.encode(v.Message().Get(f), to) },
		decode: func(from reflect.Value, empty protoreflect.Value) (protoreflect.Value, error) {
			empty.Message().Set(f, protoreflect.ValueOf(from.Interface()))
			return empty, nil
		},
	}
}

var timeColumn = wellKnown(func(t *timestamppb.Timestamp) (time.Time, error) { return t.AsTime(), t.CheckValid() }, timestamppb.New)

var durationColumn = wellKnown(func(d *durationpb.Duration) (time.Duration, error) {
	if back := durationpb.New(d.AsDuration()); back.GetSeconds() != d.GetSeconds() || back.GetNanos() != d.GetNanos() {
		return 0, errors.New("the duration is not valid, or is longer than the 292 years that a column can hold")
	}
	return d.AsDuration(), nil
}, durationpb.New)

// wellKnown stores a message as a type of the standard library.
func wellKnown[M proto.Message, S any](encode func(M) (S, error), decode func(S) M) storage {
	return storage{
		typ: reflect.TypeFor[S](),
		encode: func(v protoreflect.Value, to reflect.Value) (err error) {
			*to.Addr().Interface().(*S), err = encode(v.Message().Interface().(M))
			return err
		},
		decode: func(from reflect.Value, empty protoreflect.Value) (protoreflect.Value, error) {
			proto.Merge(empty.Message().Interface(), decode(from.Interface().(S)))
			return empty, nil
		},
	}
}
