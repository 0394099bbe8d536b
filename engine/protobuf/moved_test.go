package protobuf

import (
	"iter"
	"reflect"
	"testing"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"

	"fletch/engine"
	"fletch/internal/base/data/clone"
	"fletch/local"
	"fletch/test/seed"
)

// withUnknownFields returns records in whose messages each level has an unknown field.
func withUnknownFields(t *testing.T) (all []kinds) {
	r := seed.Rand(t)
	for id := range 50 {
		k := randomKinds(t, r, id)
		for _, m := range k.messages() {
			eachMessage(m.ProtoReflect(), func(m protoreflect.Message) {
				m.SetUnknown(protowire.AppendVarint(protowire.AppendTag(nil, 1<<28, protowire.VarintType), uint64(id)))
			})
		}
		all = append(all, k)
	}
	return all
}

// eachMessage calls f with the messages in a message's fields and lists, and then with the message itself.
func eachMessage(m protoreflect.Message, f func(protoreflect.Message)) {
	m.Range(func(field protoreflect.FieldDescriptor, v protoreflect.Value) bool {
		switch {
		case field.Message() == nil || field.IsMap():
		case field.IsList():
			for i := range v.List().Len() {
				eachMessage(v.List().Get(i).Message(), f)
			}
		default:
			eachMessage(v.Message(), f)
		}
		return true
	})
	f(m)
}

func expectEqual(t *testing.T, got, want kinds) {
	t.Helper()
	all := got.messages()
	for field, m := range want.messages() {
		if !proto.Equal(all[field], m) {
			t.Fatalf("record %d, %s:\ngot  %v\nwant %v", want.ID, field, all[field], m)
		}
	}
}

// Plain messages are serialized field by field, and the others in the wire format, also within each other.
func TestGroupedMessages(t *testing.T) {
	want := withUnknownFields(t)
	byID := engine.KeyBy(engine.FromSlice(engine.NewJob("group"), want), func(k kinds) int { return k.ID })
	got, err := local.Collect(t.Context(), engine.GroupByKey(byID, func(_ int, all iter.Seq[kinds]) iter.Seq[kinds] { return all }))
	if must(t, err); len(got) != len(want) {
		t.Fatalf("got %d records, want %d", len(got), len(want))
	}
	for _, k := range got {
		expectEqual(t, k, want[k.ID])
	}
	if plainFields(reflect.TypeFor[descriptorpb.DescriptorProto]()) == nil {
		t.Error("the generated code has changed, so no message is copied by its fields")
	}
}

func TestCopiesOfMessages(t *testing.T) {
	deep, originals := clone.Of(reflect.TypeFor[kinds]()), withUnknownFields(t)
	for i, want := range withUnknownFields(t) {
		copied := clone.With(deep, originals[i])
		expectEqual(t, copied, want)
		for _, m := range copied.messages() {
			eachMessage(m.ProtoReflect(), func(m protoreflect.Message) {
				clear(m.GetUnknown())
				proto.Reset(m.Interface())
			})
		}
		expectEqual(t, originals[i], want)
	}
}
