package protobuf

import (
	"reflect"
	"sync"
	"unsafe"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/runtime/protoimpl"

	"fletch/internal/base/data/convert"
	"fletch/internal/base/data/gomap"
)

var (
	extensionsType = reflect.TypeFor[protoimpl.ExtensionFields]()
	stateType      = reflect.TypeFor[protoimpl.MessageState]()
)

// sizer estimates the bytes that a message, or a part of one, points to. The encoded size would not do: an empty
// message in a list has two bytes on the wire, and often hundreds in memory.
type sizer = func(p unsafe.Pointer) int64

// targetSizers has a sizer for each type that a pointer leads to. They are made when they are first needed, because a
// message may contain itself, and the types in a oneof are not known before.
var targetSizers sync.Map

// targetSizer returns the sizer that also counts the value itself.
func targetSizer(t reflect.Type) sizer {
	if known, ok := targetSizers.Load(t); ok {
		return known.(sizer)
	}
	size, pointed := int64(t.Size()), sizerOf(t)
	f := func(p unsafe.Pointer) int64 {
		if pointed == nil {
			return size
		}
		return size + pointed(p)
	}
	targetSizers.Store(t, f)
	return f
}

// sizerOf returns nil for a type that points to nothing.
func sizerOf(t reflect.Type) sizer {
	switch t.Kind() {
	case reflect.String:
		return func(p unsafe.Pointer) int64 { return int64(len(*(*string)(p))) }
	case reflect.Interface: // a oneof
		return func(p unsafe.Pointer) int64 {
			member := reflect.NewAt(t, p).Elem().Elem()
			if !member.IsValid() || member.IsNil() {
				return 0
			}
			return targetSizer(member.Type().Elem())(member.UnsafePointer())
		}
	case reflect.Pointer:
		target := sync.OnceValue(func() sizer { return targetSizer(t.Elem()) })
		return func(p unsafe.Pointer) int64 {
			if p = *(*unsafe.Pointer)(p); p == nil {
				return 0
			}
			return target()(p)
		}
	case reflect.Slice:
		return listSizer(t.Elem())
	case reflect.Map:
		return mapSizer(t)
	case reflect.Struct:
		return fieldsSizer(t)
	default:
		return nil
	}
}

func listSizer(element reflect.Type) sizer {
	size, pointed := element.Size(), sizerOf(element)
	return func(p unsafe.Pointer) int64 {
		list := *(*[]struct{})(p) // all slices have this layout
		bytes := int64(cap(list)) * int64(size)
		for i := 0; pointed != nil && i < len(list); i++ {
			bytes += pointed(unsafe.Add(unsafe.Pointer(unsafe.SliceData(list)), uintptr(i)*size))
		}
		return bytes
	}
}

func mapSizer(t reflect.Type) sizer {
	maps, entry := gomap.Of(t), t.Key().Size()+t.Elem().Size()
	key, value := sizerOf(t.Key()), sizerOf(t.Elem())
	return func(p unsafe.Pointer) int64 {
		if gomap.IsNil(p) {
			return 0
		}
		return convert.MapBytes(maps.Len(p), entry) + maps.Sum(p, key, value)
	}
}

// fieldsSizer avoids the pointers that lead to descriptors, which all messages share: those in the state, and in extensions.
func fieldsSizer(t reflect.Type) sizer {
	type field struct {
		offset  uintptr
		pointed sizer
	}
	var fields []field
	for f := range t.Fields() {
		switch f.Type {
		case stateType:
		case extensionsType:
			fields = append(fields, field{0, extensionsSizer(t, f.Offset)})
		default:
			if pointed := sizerOf(f.Type); pointed != nil {
				fields = append(fields, field{f.Offset, pointed})
			}
		}
	}
	return func(p unsafe.Pointer) (bytes int64) {
		for _, f := range fields {
			bytes += f.pointed(unsafe.Add(p, f.offset))
		}
		return bytes
	}
}

// extensionsSizer returns the sizer of a message that counts only its extensions, which are at an offset.
func extensionsSizer(message reflect.Type, offset uintptr) sizer {
	entry := extensionsType.Key().Size() + extensionsType.Elem().Size()
	return func(p unsafe.Pointer) int64 {
		n := len(*(*protoimpl.ExtensionFields)(unsafe.Add(p, offset)))
		if n == 0 {
			return 0
		}
		return convert.MapBytes(n, entry) + 2*int64(proto.Size(messageAt(message, p)))
	}
}
