package protobuf

import (
	"fmt"
	"reflect"
	"strconv"

	"google.golang.org/protobuf/reflect/protoreflect"
)

// fieldColumn stores a field. Its type can always be nil, so that a file from before the field was added can be read.
func fieldColumn(f protoreflect.FieldDescriptor) storage {
	switch {
	case f.IsMap():
		return mapColumn(scalarType(f.MapKey()), valueColumn(f.MapValue()))
	case f.IsList():
		return listColumn(valueColumn(f))
	}
	value := valueColumn(f)
	if value.typ.Kind() == reflect.Slice {
		return value
	}
	return storage{
		typ: reflect.PointerTo(value.typ),
		encode: func(v protoreflect.Value, to reflect.Value) error {
			to.Set(reflect.New(value.typ))
			return value.encode(v, to.Elem())
		},
		decode: func(from reflect.Value, empty protoreflect.Value) (protoreflect.Value, error) {
			return value.decode(from.Elem(), empty)
		},
	}
}

func listColumn(element storage) storage {
	return storage{
		typ: reflect.SliceOf(element.typ),
		encode: func(v protoreflect.Value, to reflect.Value) (err error) {
			list := v.List()
			to.Set(reflect.MakeSlice(to.Type(), list.Len(), list.Len()))
			for i := 0; i < list.Len() && err == nil; i++ {
				err = element.encode(list.Get(i), to.Index(i))
			}
			return err
		},
		decode: func(from reflect.Value, empty protoreflect.Value) (protoreflect.Value, error) {
			list := empty.List()
			for i := range from.Len() {
				v, err := element.decode(from.Index(i), list.NewElement())
				if err != nil {
					return empty, err
				}
				list.Append(v)
			}
			return empty, nil
		},
	}
}

func mapColumn(key reflect.Type, value storage) storage {
	return storage{
		typ: reflect.MapOf(key, value.typ),
		encode: func(v protoreflect.Value, to reflect.Value) (err error) {
			to.Set(reflect.MakeMapWithSize(to.Type(), v.Map().Len()))
			v.Map().Range(func(k protoreflect.MapKey, v protoreflect.Value) bool {
				stored := reflect.New(value.typ).Elem()
				err = value.encode(v, stored)
				to.SetMapIndex(reflect.ValueOf(k.Interface()), stored)
				return err == nil
			})
			return err
		},
		decode: func(from reflect.Value, empty protoreflect.Value) (protoreflect.Value, error) {
			entries := empty.Map()
			for k, stored := range from.Seq2() {
				v, err := value.decode(stored, entries.NewValue())
				if err != nil {
					return empty, err
				}
				entries.Set(protoreflect.ValueOf(k.Interface()).MapKey(), v)
			}
			return empty, nil
		},
	}
}

// valueColumn stores one value of a field.
func valueColumn(f protoreflect.FieldDescriptor) storage {
	switch {
	case f.Enum() != nil:
		return enumColumn(f.Enum())
	case f.Message() != nil && contains(f.Message(), f.ContainingMessage(), map[protoreflect.FullName]bool{}):
		return jsonText // columns have a fixed depth
	case f.Message() != nil:
		return messageColumn(f.Message())
	}
	return storage{
		typ:    scalarType(f),
		encode: func(v protoreflect.Value, to reflect.Value) error { setScalar(v, to); return nil },
		decode: func(from reflect.Value, _ protoreflect.Value) (protoreflect.Value, error) {
			return protoreflect.ValueOf(from.Interface()), nil
		},
	}
}

// contains reports whether a message is part, or has it at any depth.
func contains(d, part protoreflect.MessageDescriptor, seen map[protoreflect.FullName]bool) bool {
	seen[d.FullName()] = true
	for i := range d.Fields().Len() {
		if inner := d.Fields().Get(i).Message(); inner != nil && !seen[inner.FullName()] && contains(inner, part, seen) {
			return true
		}
	}
	return d.FullName() == part.FullName()
}

// enumColumn stores an enum by its name, or by its number if it has none.
func enumColumn(d protoreflect.EnumDescriptor) storage {
	return storage{
		typ: reflect.TypeFor[string](),
		encode: func(v protoreflect.Value, to reflect.Value) error {
			if known := d.Values().ByNumber(v.Enum()); known != nil {
				to.SetString(string(known.Name()))
			} else {
				to.SetString(strconv.Itoa(int(v.Enum())))
			}
			return nil
		},
		decode: func(from reflect.Value, empty protoreflect.Value) (protoreflect.Value, error) {
			if known := d.Values().ByName(protoreflect.Name(from.String())); known != nil {
				return protoreflect.ValueOfEnum(known.Number()), nil
			}
			n, err := strconv.ParseInt(from.String(), 10, 32)
			if err != nil {
				return empty, fmt.Errorf("%.60q is not a value of the enum %s", from.String(), d.FullName())
			}
			return protoreflect.ValueOfEnum(protoreflect.EnumNumber(n)), nil
		},
	}
}

// scalarType returns the Go type that protoreflect has for the values of a field that is no message.
func scalarType(f protoreflect.FieldDescriptor) reflect.Type {
	switch f.Kind() {
	case protoreflect.BoolKind:
		return reflect.TypeFor[bool]()
	case protoreflect.StringKind:
		return reflect.TypeFor[string]()
	case protoreflect.BytesKind:
		return reflect.TypeFor[[]byte]()
	case protoreflect.FloatKind:
		return reflect.TypeFor[float32]()
	case protoreflect.DoubleKind:
		return reflect.TypeFor[float64]()
	case protoreflect.Uint32Kind, protoreflect.Fixed32Kind:
		return reflect.TypeFor[uint32]()
	case protoreflect.Uint64Kind, protoreflect.Fixed64Kind:
		return reflect.TypeFor[uint64]()
	case protoreflect.Int32Kind, protoreflect.Sint32Kind, protoreflect.Sfixed32Kind:
		return reflect.TypeFor[int32]()
	case protoreflect.EnumKind:
		return reflect.TypeFor[protoreflect.EnumNumber]()
	default:
		return reflect.TypeFor[int64]()
	}
}

func setScalar(v protoreflect.Value, to reflect.Value) {
	if to.Kind() == reflect.Slice && v.Bytes() == nil {
		to.SetBytes([]byte{}) // nil would be null
	} else {
		to.Set(reflect.ValueOf(v.Interface()))
	}
}
