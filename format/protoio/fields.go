package protoio

import (
	"errors"
	"io"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// isWellFormed reports whether data is a sequence of fields, without looking into their values. Unless it is a whole
// message, it may end within a field.
func isWellFormed(data []byte, isWhole bool) bool {
	for len(data) > 0 {
		n := shortField(data)
		if n == 0 {
			_, _, n = protowire.ConsumeField(data)
		}
		if n < 0 {
			return !isWhole && errors.Is(protowire.ParseError(n), io.ErrUnexpectedEOF)
		}
		data = data[n:]
	}
	return true
}

// shortField returns the size of the first field if its tag, and its value or length, have one byte each. Otherwise it
// returns zero. Most fields are such, and it is inlined.
func shortField(data []byte) int {
	if len(data) < 2 || data[0] < 1<<3 || data[0]|data[1] >= 0x80 {
		return 0
	}
	switch kind := protowire.Type(data[0] & 7); {
	case kind == protowire.VarintType:
		return 2
	case kind == protowire.BytesType && 2+int(data[1]) <= len(data):
		return 2 + int(data[1])
	}
	return 0
}

// isPlausible reports whether data is well-formed, and begins with a field of a type. Bytes from the middle of a
// message, or from another format, seldom are.
func isPlausible(data []byte, isWhole bool, message protoreflect.MessageDescriptor) bool {
	number, wireType, n := protowire.ConsumeTag(data)
	if n < 0 || !isWellFormed(data, isWhole) {
		return false
	}
	field := message.Fields().ByNumber(number)
	if field == nil {
		return message.ExtensionRanges().Has(number)
	}
	return wireType == wireTypeOf(field.Kind()) || field.IsList() && wireType == protowire.BytesType // it may be packed
}

func wireTypeOf(kind protoreflect.Kind) protowire.Type {
	switch kind {
	case protoreflect.StringKind, protoreflect.BytesKind, protoreflect.MessageKind:
		return protowire.BytesType
	case protoreflect.Fixed32Kind, protoreflect.Sfixed32Kind, protoreflect.FloatKind:
		return protowire.Fixed32Type
	case protoreflect.Fixed64Kind, protoreflect.Sfixed64Kind, protoreflect.DoubleKind:
		return protowire.Fixed64Type
	case protoreflect.GroupKind:
		return protowire.StartGroupType
	default:
		return protowire.VarintType
	}
}
