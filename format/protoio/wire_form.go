package protoio

import (
	"errors"
	"fmt"
	"reflect"
	"unsafe"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/convert"
	"fletch/internal/base/data/zerocopy"
)

// wireForm is the convert.Form of the files: a record is one string, its message in the wire format. The form of
// shuffles would not do, because it allows nil, and a job may replace it by registering a codec.
type wireForm struct {
	pointer    reflect.Type // of the records
	descriptor protoreflect.MessageDescriptor
	codec      *batch.RowCodec
}

// newWireForm returns the form of a type that implements proto.Message. The form is not nil.
func newWireForm(pointer reflect.Type) (f *wireForm, err error) {
	f = &wireForm{pointer: pointer}
	if pointer.Kind() != reflect.Pointer || !convert.IsMessage(pointer.Elem()) {
		return f, fmt.Errorf("%v is not a generated message: use a type of protoc-gen-go, such as *pb.Order", pointer)
	}
	f.descriptor = f.messageAt(nil).ProtoReflect().Descriptor()
	f.codec, err = batch.RowCodecIn(pointer, f)
	return f, err
}

func (f *wireForm) messageAt(p unsafe.Pointer) proto.Message {
	return reflect.NewAt(f.pointer.Elem(), p).Interface().(proto.Message)
}

func (f *wireForm) Conversion(t reflect.Type) (*convert.Conversion, convert.Form) {
	if t != f.pointer {
		return nil, nil
	}
	return convert.To(f.encode, f.decode), f
}

func (*wireForm) Nullable(reflect.Type) bool                    { return false }
func (*wireForm) MapKey(reflect.Type) *convert.Conversion       { return nil }
func (*wireForm) Members(reflect.Type) ([]convert.Member, bool) { return nil, false }

func (f *wireForm) encode(record unsafe.Pointer) (string, error) {
	message := *(*unsafe.Pointer)(record)
	if message == nil {
		return "", errors.New("the message is nil, which a file can't hold: filter it out, or write an empty message")
	}
	data, err := proto.MarshalOptions{Deterministic: true, AllowPartial: true}.Marshal(f.messageAt(message))
	return zerocopy.String(data), err
}

func (f *wireForm) decode(data string, record unsafe.Pointer) error {
	message := reflect.New(f.pointer.Elem())
	*(*unsafe.Pointer)(record) = message.UnsafePointer()
	// A lazy field would grow after the message's memory was counted. Merge saves resetting an empty message.
	options := proto.UnmarshalOptions{AllowPartial: true, NoLazyDecoding: true, Merge: true}
	return options.Unmarshal(zerocopy.StringBytes(data), message.Interface().(proto.Message))
}
