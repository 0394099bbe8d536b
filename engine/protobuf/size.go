package protobuf

import (
	"reflect"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/runtime/protoimpl"

	"fletch/internal/base/data/convert"
)

var (
	extensionsType = reflect.TypeFor[protoimpl.ExtensionFields]()
	stateType      = reflect.TypeFor[protoimpl.MessageState]()
)

// pointed estimates the bytes that a message, or a part of one, points to. The encoded size would not do: an empty message in a list has
// two bytes on the wire, and often hundreds in memory.
func pointed(v reflect.Value) (bytes int64) {
	switch v.Kind() {
	case reflect.String:
		return int64(v.Len())
	case reflect.Interface: // a oneof
		return pointed(v.Elem())
	case reflect.Pointer:
		if !v.IsNil() {
			return int64(v.Type().Elem().Size()) + pointed(v.Elem())
		}
	case reflect.Slice:
		element := v.Type().Elem()
		bytes = int64(v.Cap()) * int64(element.Size())
		for i := 0; i < v.Len() && element.Kind() > reflect.Float64; i++ {
			bytes += pointed(v.Index(i))
		}
	case reflect.Map:
		if v.IsNil() {
			return 0
		}
		bytes = convert.MapBytes(v.Len(), v.Type().Key().Size()+v.Type().Elem().Size())
		for each := v.MapRange(); v.Type() != extensionsType && each.Next(); {
			bytes += pointed(each.Key()) + pointed(each.Value())
		}
	case reflect.Struct:
		return pointedFields(v)
	}
	return bytes
}

// pointedFields avoids the pointers that lead to descriptors, which all messages share: those in the state, and in extensions.
func pointedFields(v reflect.Value) (bytes int64) {
	for i := range v.NumField() { //nolint:modernize // Fields also looks up the name and the tag of each field
		f := v.Field(i)
		if f.Kind() == reflect.Struct && f.Type() == stateType {
			continue
		}
		if f.Kind() == reflect.Map && f.Type() == extensionsType && f.Len() > 0 {
			bytes += 2 * int64(proto.Size(messageAt(v.Type(), v.Addr().UnsafePointer())))
		}
		bytes += pointed(f)
	}
	return bytes
}
