package protobuf

import (
	"fmt"
	"iter"
	"math"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/cmd/protoc-gen-go/testdata/extensions/base"
	"google.golang.org/protobuf/cmd/protoc-gen-go/testdata/extensions/ext"
	opaque "google.golang.org/protobuf/cmd/protoc-gen-go/testdata/nameclash/test_name_clash_opaque"
	"google.golang.org/protobuf/cmd/protoc-gen-go/testdata/proto2"
	"google.golang.org/protobuf/cmd/protoc-gen-go/testdata/proto3"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/known/anypb"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/structpb"
	"google.golang.org/protobuf/types/known/timestamppb"
	"google.golang.org/protobuf/types/known/typepb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"fletch/engine"
	"fletch/format/arrowio"
	"fletch/format/csvio"
	"fletch/format/jsonio"
	"fletch/format/parquetio"
	"fletch/format/sink"
	"fletch/format/source"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/convert"
	"fletch/local"
	"fletch/report"
	"fletch/test/seed"
)

// kinds has messages of all kinds.
type kinds struct {
	ID       int
	Proto2   *proto2.FieldTestMessage
	Proto3   *proto3.FieldTestMessage
	Opaque   *opaque.M4
	Tree     *descriptorpb.DescriptorProto
	Extended *base.BaseMessage
	Time     *timestamppb.Timestamp
	Duration *durationpb.Duration
	Number   *wrapperspb.Int64Value
	Bytes    *wrapperspb.BytesValue
	Any      *anypb.Any
	Value    *structpb.Value
	ByName   map[string]*typepb.EnumValue
}

// messages returns the messages of a record by their names.
func (k kinds) messages() map[string]proto.Message {
	all := map[string]proto.Message{"ByName": k.ByName["a"]}
	for f, v := range reflect.ValueOf(k).Fields() {
		if m, ok := reflect.TypeAssert[proto.Message](v); ok {
			all[f.Name] = m
		}
	}
	return all
}

func randomKinds(t *testing.T, r *rand.Rand, id int) kinds {
	k := kinds{
		ID: id, Proto2: new(proto2.FieldTestMessage), Proto3: new(proto3.FieldTestMessage), Opaque: new(opaque.M4),
		Tree: new(descriptorpb.DescriptorProto), Extended: new(base.BaseMessage), Number: new(wrapperspb.Int64Value), Bytes: new(wrapperspb.BytesValue),
	}
	for _, m := range []proto.Message{k.Proto2, k.Proto3, k.Opaque, k.Tree, k.Extended, k.Number, k.Bytes} {
		fill(r, m.ProtoReflect(), 4)
	}
	k.Time, k.Duration = timestamppb.New(time.UnixMicro(r.Int64N(1e15)-5e14)), durationpb.New(time.Duration(r.Int64()))
	k.ByName = map[string]*typepb.EnumValue{"a": {Name: "n", Number: r.Int32()}}
	k.Value = structpb.NewListValue(&structpb.ListValue{Values: []*structpb.Value{structpb.NewNullValue(), structpb.NewNumberValue(r.Float64())}})
	var err error
	k.Any, err = anypb.New(k.Time)
	must(t, err)
	if id%2 == 0 {
		proto.SetExtension(k.Extended, ext.E_ExtensionString, "more")
	}
	return k
}

// fill sets about half of the fields.
func fill(r *rand.Rand, m protoreflect.Message, depth int) {
	for i := 0; depth > 0 && i < m.Descriptor().Fields().Len(); i++ {
		switch f := m.Descriptor().Fields().Get(i); {
		case r.IntN(2) == 0, f.ContainingOneof() != nil && r.IntN(f.ContainingOneof().Fields().Len()) > 1:
		case f.IsMap():
			for entries := m.Mutable(f).Map(); r.IntN(3) > 0; {
				entries.Set(randomValue(r, f.MapKey(), protoreflect.Value{}, 0).MapKey(), randomValue(r, f.MapValue(), entries.NewValue(), depth))
			}
		case f.IsList():
			for list := m.Mutable(f).List(); r.IntN(2) > 0; {
				list.Append(randomValue(r, f, list.NewElement(), depth))
			}
		default:
			m.Set(f, randomValue(r, f, m.NewField(f), depth))
		}
	}
}

func randomValue(r *rand.Rand, f protoreflect.FieldDescriptor, empty protoreflect.Value, depth int) protoreflect.Value {
	if f.Message() != nil {
		fill(r, empty.Message(), depth-1)
		return empty
	}
	i, v := r.IntN(5), reflect.New(scalarType(f)).Elem()
	switch number, text := []int64{0, 1, -1, math.MinInt64, r.Int64()}[i], []string{"", "a", "null", "\"é\",\n", " 1 "}[i]; {
	case v.CanInt():
		v.SetInt(number)
	case v.CanUint():
		v.SetUint(uint64(number))
	case v.CanFloat():
		v.SetFloat([]float64{0, 1, -1, 1e-30, r.NormFloat64()}[i])
	case v.Kind() == reflect.Bool:
		v.SetBool(i%2 == 1)
	default:
		v.Set(reflect.ValueOf(text).Convert(v.Type()))
	}
	return protoreflect.ValueOf(v.Interface())
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// run runs a job with checks, and returns the directory that it may write.
func run(t *testing.T, declare func(job *engine.Job, out string)) (out string, err error) {
	job, out := engine.NewJob("messages"), filepath.Join(t.TempDir(), "out")
	declare(job, out)
	_, err = local.Run(t.Context(), job, local.Config{Check: true})
	return out, err
}

func content(t *testing.T, dir string) (text string) {
	parts, err := filepath.Glob(filepath.Join(dir, "part-*"))
	must(t, err)
	for _, part := range parts {
		data, err := os.ReadFile(part)
		must(t, err)
		text += string(data)
	}
	return text
}

var formats = map[string]struct {
	write func(engine.Dataset[kinds], string)
	read  func(*engine.Job, string) engine.Dataset[kinds]
}{
	"json":    {jsonio.Write[kinds], func(j *engine.Job, p string) engine.Dataset[kinds] { return jsonio.Read[kinds](j, p) }},
	"csv":     {csvio.Write[kinds], func(j *engine.Job, p string) engine.Dataset[kinds] { return csvio.Read[kinds](j, p) }},
	"arrow":   {arrowio.Write[kinds], func(j *engine.Job, p string) engine.Dataset[kinds] { return arrowio.Read[kinds](j, p) }},
	"parquet": {parquetio.Write[kinds], func(j *engine.Job, p string) engine.Dataset[kinds] { return parquetio.Read[kinds](j, p) }},
}

func TestThroughShuffleAndEveryFormat(t *testing.T) {
	r := seed.Rand(t)
	want := []kinds{{}, {ID: 1, Proto2: new(proto2.FieldTestMessage), Opaque: new(opaque.M4), Extended: new(base.BaseMessage)}}
	for len(want) < 100 {
		want = append(want, randomKinds(t, r, len(want)))
	}
	for name, format := range formats {
		t.Run(name, func(t *testing.T) {
			out, err := run(t, func(job *engine.Job, out string) {
				format.write(engine.SortBy(engine.FromSlice(job, want), engine.Asc(func(k kinds) int { return k.ID })), out)
			})
			must(t, err)
			got, err := local.Collect(t.Context(), format.read(engine.NewJob("read"), out))
			if must(t, err); len(got) != len(want) {
				t.Fatalf("got %d records, want %d", len(got), len(want))
			}
			for i := range want {
				all := got[i].messages()
				for field, m := range want[i].messages() {
					read := all[field]
					if name == "csv" {
						m, read = withoutEmpty(m), withoutEmpty(read)
					}
					if !proto.Equal(read, m) {
						t.Fatalf("record %d, %s:\ngot  %v\nwant %v", i, field, read, m)
					}
				}
			}
		})
	}
}

// withoutEmpty returns a copy without the empty strings, bytes and messages that CSV can't tell from absent ones.
func withoutEmpty(m proto.Message) proto.Message {
	out := m.ProtoReflect().New()
	m.ProtoReflect().Range(func(f protoreflect.FieldDescriptor, v protoreflect.Value) bool {
		empty := v.Equal(protoreflect.ValueOfString("")) || v.Equal(protoreflect.ValueOfBytes(nil))
		if inner, ok := v.Interface().(protoreflect.Message); ok {
			v = protoreflect.ValueOfMessage(withoutEmpty(inner.Interface()).ProtoReflect())
			empty = proto.Size(v.Message().Interface()) == 0
		}
		if !empty {
			out.Set(f, v)
		}
		return true
	})
	return out.Interface()
}

// unknown is field 1000 with the value 1.
var unknown = protoreflect.RawFields{0xc0, 0x3e, 1}

func TestNothingIsLostInFiles(t *testing.T) {
	nested, stamp := &descriptorpb.DescriptorProto{NestedType: []*descriptorpb.DescriptorProto{{}}}, new(timestamppb.Timestamp)
	nested.NestedType[0].ProtoReflect().SetUnknown(unknown)
	stamp.ProtoReflect().SetUnknown(unknown)
	for want, k := range map[string]kinds{
		"google.protobuf.DescriptorProto has unknown fields": {Tree: nested},
		"google.protobuf.Timestamp has unknown fields":       {Time: stamp},
		"nanos":             {Time: &timestamppb.Timestamp{Nanos: -1}},
		"Duration":          {Duration: &durationpb.Duration{Seconds: 1e12}},
		"unable to resolve": {Any: &anypb.Any{TypeUrl: "example.com/Missing"}},
	} {
		for _, name := range []string{"json", "parquet"} {
			_, err := run(t, func(job *engine.Job, out string) { formats[name].write(engine.FromSlice(job, []kinds{k}), out) })
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%s: error %v, want one with %q", name, err, want)
			}
		}
	}
}

func TestRecordHasTheColumnsOfItsMessage(t *testing.T) {
	fields := []*typepb.Field{
		{Kind: typepb.Field_TYPE_BOOL, Number: 1, TypeUrl: "u", Options: []*typepb.Option{{Name: "o"}}},
		{Kind: 99, Number: 2},
	}
	for want, write := range map[string]func(engine.Dataset[*typepb.Field], string){
		`{"kind":"TYPE_BOOL","number":1,"typeUrl":"u","options":[{"name":"o"}]}` + "\n" + `{"kind":99,"number":2}` + "\n": jsonio.Write[*typepb.Field],
		`kind,cardinality,number,name,type_url,oneof_index,packed,options,json_name,default_value
TYPE_BOOL,CARDINALITY_UNKNOWN,1,,u,0,false,"[{""name"":""o"",""value"":null}]",,
99,CARDINALITY_UNKNOWN,2,,,0,false,[],,
`: csvio.Write[*typepb.Field],
	} {
		out, err := run(t, func(job *engine.Job, out string) { write(engine.FromSlice(job, fields), out) })
		if must(t, err); content(t, out) != want {
			t.Errorf("got\n%s\nwant\n%s", content(t, out), want)
		}
	}
	out, err := run(t, func(job *engine.Job, out string) {
		parquetio.WriteWith(engine.FromSlice(job, fields), out, sink.By("kind"))
	})
	must(t, err)
	for i, only := range []parquetio.Option{source.InDirectories("kind", "=", "TYPE_BOOL"), parquetio.Where("number", ">", 1)} {
		got, err := local.Collect(t.Context(), parquetio.Read[*typepb.Field](engine.NewJob("read"), out, only))
		if err != nil || len(got) != 1 || !proto.Equal(got[0], fields[i]) {
			t.Errorf("got %v, %v, want %v", got, err, fields[i])
		}
	}
}

func TestFilesOfOtherPrograms(t *testing.T) {
	for _, c := range []struct{ name, text, err string }{
		{"a.csv", "kind,number,other\nTYPE_BOOL,1,x\n", ""},
		{"a.csv", "kind,number\n8,1\n", ""},
		{"a.csv", "kind,number\nBOOL,1\n", `kind: "BOOL" is not a value of the enum google.protobuf.Field.Kind`},
		{"a.jsonl", `{"kind": 8, "number": "1", "other": [], "type_url": null}`, ""},
		{"a.jsonl", `{"number": true}`, "invalid value for int32 field number"},
	} {
		path := filepath.Join(t.TempDir(), c.name)
		must(t, os.WriteFile(path, []byte(c.text), 0o600))
		in := jsonio.Read[*typepb.Field](engine.NewJob("read"), path)
		if c.name == "a.csv" {
			in = csvio.Read[*typepb.Field](engine.NewJob("read"), path, csvio.Partial())
		}
		got, err := local.Collect(t.Context(), in)
		if c.err == "" && (len(got) != 1 || !proto.Equal(got[0], &typepb.Field{Kind: typepb.Field_TYPE_BOOL, Number: 1})) || !strings.Contains(fmt.Sprint(err), c.err) {
			t.Errorf("%s: got %v, %v", c.text, got, err)
		}
	}
}

func TestUnknownEnumNames(t *testing.T) {
	const field = `{"@type": "x/google.protobuf.Field", "other": 1e999, "kind": "NAME"}`
	for _, text := range []string{
		`{"fields": [{}, {"kind": "NAME"}]}`,
		`{"other": "NEW", "fields": [{"kind": "NAME"}]}`,
		`{"options": [{"value": ` + field + `}]}`,
		`{"options": [{"value": {"@type": "x/google.protobuf.Any", "value": ` + field + `}}]}`,
	} {
		expectEnum[*typepb.Type](t, text, "TYPE_BOOL")
	}
	expectEnum[kinds](t, `{"ID": 1, "Value": {"nullValue": "NEW"}, "Proto3": {"other": 1, "map_fixed64_enum": {"1": "NAME"}}}`, "ZERO")
}

// expectEnum reads a text in which NAME is a known name of an enum, and then an unknown one.
func expectEnum[T any](t *testing.T, text, known string) {
	t.Helper()
	for name, want := range map[string]string{known: "<nil>", "NEW": `"NEW" is not a value of the enum`} {
		path := filepath.Join(t.TempDir(), "a.jsonl")
		must(t, os.WriteFile(path, []byte(strings.ReplaceAll(text, "NAME", name)), 0o600))
		_, err := local.Collect(t.Context(), jsonio.Read[T](engine.NewJob("read"), path))
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s with %s: error %v, want %s", text, name, err, want)
		}
	}
}

func TestTwoFieldsOfOneof(t *testing.T) {
	path := filepath.Join(t.TempDir(), "a.csv")
	must(t, os.WriteFile(path, []byte("Proto2.oneof_two_1,Proto2.oneof_two_2\n1,2\n"), 0o600))
	type record struct{ Proto2 *proto2.FieldTestMessage }
	_, err := local.Collect(t.Context(), csvio.Read[record](engine.NewJob("read"), path, csvio.Partial()))
	if !strings.Contains(fmt.Sprint(err), "only one field of the oneof oneof_two") {
		t.Errorf("error %v, want one about the oneof", err)
	}
}

// The values share one message, which a fold may change, and there are too many of them for the memory.
func TestReduceByMessagesAndSpill(t *testing.T) {
	const keys, size = 2000, 10_000
	shared := &typepb.Field{Number: 1, Options: []*typepb.Option{{Name: strings.Repeat("x", size)}}}
	shared.ProtoReflect().SetUnknown(unknown)
	type pair = engine.KV[*timestamppb.Timestamp, *typepb.Field]
	job, out := engine.NewJob("fold"), filepath.Join(t.TempDir(), "out")
	pairs := engine.Map(engine.Range(job, 0, 3*keys), func(n int64) pair { return engine.Pair(timestamppb.New(time.UnixMilli(n%keys*300)), shared) })
	sums := engine.Reduce(pairs, func(a, b *typepb.Field) *typepb.Field {
		a.Number += b.Number
		a.Options[0].Name += b.Options[0].Name
		return a
	})
	jsonio.Write(engine.Map(sums, func(kv pair) bool {
		v := kv.Value
		return v.Number == 3 && len(v.Options[0].Name) == 3*size && slices.Equal(v.ProtoReflect().GetUnknown(), unknown)
	}), out)
	done, err := local.Run(t.Context(), job, local.Config{MemoryBytes: 64 << 20})
	if must(t, err); content(t, out) != strings.Repeat("true\n", keys) {
		t.Errorf("%d of %d keys have the right sum", strings.Count(content(t, out), "true"), keys)
	}
	if !slices.ContainsFunc(done.Stages, func(s report.Stage) bool { return s.Metrics.Spills > 0 }) {
		t.Error("nothing was spilled")
	}
}

func TestKeys(t *testing.T) {
	var want []kinds
	for _, n := range []int64{-1e9, -1, 0, 127, 129, 256, 1e9} {
		want = append(want, kinds{ID: int(n), Time: timestamppb.New(time.UnixMilli(n))})
	}
	reversed := slices.Clone(want)
	slices.Reverse(reversed)
	got, err := local.Collect(t.Context(),
		engine.SortBy(engine.FromSlice(engine.NewJob("sort"), reversed), engine.Asc(func(k kinds) *timestamppb.Timestamp { return k.Time })))
	if err != nil || !slices.EqualFunc(got, want, func(a, b kinds) bool { return a.ID == b.ID }) {
		t.Errorf("got %v, %v, want them in the order of their times", got, err)
	}

	// Go iterates over a map in another order each time.
	key := &proto3.FieldTestMessage{MapInt32Int64: map[int32]int64{1: 1, 2: 2, 3: 3, 4: 4}}
	byMessage := engine.KeyBy(engine.Range(engine.NewJob("group"), 0, 100), func(int64) *proto3.FieldTestMessage { return key })
	same, err := local.Collect(t.Context(), engine.GroupByKey(byMessage, func(k *proto3.FieldTestMessage, _ iter.Seq[int64]) iter.Seq[bool] {
		return slices.Values([]bool{proto.Equal(k, key)})
	}))
	if err != nil || !slices.Equal(same, []bool{true}) {
		t.Errorf("got %v, %v, want one group with the key", same, err)
	}
}

func TestSizeIsNearTheHeap(t *testing.T) {
	k := randomKinds(t, rand.New(rand.NewPCG(1, 0)), 0)
	for _, m := range []proto.Message{k.Proto2, k.Proto3, k.Extended, k.Value, protodesc.ToFileDescriptorProto(proto2.File_cmd_protoc_gen_go_testdata_proto2_fields_proto)} {
		data, err := proto.MarshalOptions{AllowPartial: true}.Marshal(m)
		must(t, err)
		copies, estimate := make([]proto.Message, 1000), int64(0)
		before := heapBytes()
		for i := range copies {
			copies[i] = m.ProtoReflect().New().Interface()
			must(t, proto.UnmarshalOptions{AllowPartial: true}.Unmarshal(data, copies[i]))
			v := reflect.ValueOf(copies[i])
			estimate += int64(v.Type().Elem().Size()) + convert.Of(v.Type().Elem(), convert.Shuffle).Size(v.UnsafePointer())
		}
		if ratio := float64(estimate) / float64(heapBytes()-before); ratio < 0.7 || ratio > 1.5 {
			t.Errorf("%T: the estimate is %.2f times the heap", m, ratio)
		}
		runtime.KeepAlive(copies)
	}
}

func heapBytes() int64 {
	var stats runtime.MemStats
	runtime.GC()
	runtime.GC() // frees what pools held
	runtime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc)
}

func TestTypeDefinedFromMessage(t *testing.T) {
	type defined typepb.Field
	if _, err := batch.CodecOf[*defined](); !strings.Contains(fmt.Sprint(err), "use the generated type") {
		t.Errorf("error %v, want one about the defined type", err)
	}
}

func TestOtherJobsLinkNoProtobuf(t *testing.T) {
	formats, err := exec.Command("go", "list", "fletch/format/...").Output()
	must(t, err)
	others := strings.Fields(strings.Replace(string(formats), "fletch/format/protoio\n", "", 1))
	args := append([]string{"list", "-deps", "fletch/local", "fletch/engine"}, others...)
	out, err := exec.Command("go", args...).Output()
	if must(t, err); strings.Contains(string(out), "protobuf") || !strings.Contains(string(out), "fletch/format/parquetio\n") {
		t.Errorf("the engine and the formats link:\n%s", out)
	}
}
