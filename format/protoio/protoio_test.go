package protoio_test

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"io"
	"math/bits"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"google.golang.org/protobuf/encoding/protodelim"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/structpb"
	"google.golang.org/protobuf/types/known/typepb"

	"fletch/engine"
	"fletch/fault"
	"fletch/format/protoio"
	"fletch/format/sink"
	"fletch/format/source"
	"fletch/internal/base/diag/faulttest"
	"fletch/internal/base/files/object/objecttest"
	"fletch/local"
)

// field is the message of most tests.
type field = *typepb.Field

func fields(n int) (all []field) {
	for i := range n {
		name := fmt.Sprint("field\r\n", i)
		all = append(all, &typepb.Field{Number: int32(i + 1), Name: name, TypeUrl: strings.Repeat("u", i%200)})
	}
	return all
}

// delimited returns a file as protodelim writes it.
func delimited[M proto.Message](t testing.TB, messages ...M) []byte {
	t.Helper()
	var file bytes.Buffer
	for _, m := range messages {
		if _, err := protodelim.MarshalTo(&file, m); err != nil {
			t.Fatal(err)
		}
	}
	return file.Bytes()
}

func framed(message string) []byte {
	return append(binary.AppendUvarint(nil, uint64(len(message))), message...)
}

func gzipped(t testing.TB, plain []byte) []byte {
	t.Helper()
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	if _, err := w.Write(plain); err != nil || w.Close() != nil {
		t.Fatal(err)
	}
	return packed.Bytes()
}

// put writes a file, and returns its path.
func put(t testing.TB, dir, name string, parts ...[]byte) string {
	t.Helper()
	path := filepath.Join(dir, name)
	if err := os.WriteFile(path, slices.Concat(parts...), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func read[M proto.Message](t *testing.T, pattern string, options ...protoio.Option) ([]M, error) {
	t.Helper()
	return local.Collect(t.Context(), protoio.Read[M](engine.NewJob("read"), pattern, options...))
}

func write[M proto.Message](t *testing.T, messages []M, dir string, options ...sink.Option) error {
	t.Helper()
	job := engine.NewJob("write")
	protoio.WriteWith(engine.FromSlice(job, messages), dir, options...)
	_, err := local.Run(t.Context(), job, local.Config{})
	return err
}

func wantRead[M proto.Message](t *testing.T, pattern string, want []M, options ...protoio.Option) {
	t.Helper()
	got, err := read[M](t, pattern, options...)
	if err != nil || !slices.EqualFunc(got, want, func(a, b M) bool { return proto.Equal(a, b) }) {
		t.Errorf("%s: got %d messages, error %v, want %d others", pattern, len(got), err, len(want))
	}
}

// contentOf returns the parts of an output, one after another.
func contentOf(t *testing.T, dir string) (all []byte) {
	t.Helper()
	parts, err := filepath.Glob(filepath.Join(dir, "part-*.pb"))
	if err != nil {
		t.Fatal(err)
	}
	for _, part := range parts {
		content, err := os.ReadFile(part)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, content...)
	}
	return all
}

// failure is a line of the quarantine.
type failure struct {
	Error, File, Record, Lost string
	Offset                    int
	LostBytes                 int `json:"lost_bytes"`
}

// copyAll copies messages, and returns the output's content and quarantine.
func copyAll[M proto.Message](
	t *testing.T, pattern string, c local.Config, options ...protoio.Option,
) ([]byte, []failure, error) {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "out")
	job := engine.NewJob("copy")
	protoio.Write(protoio.Read[M](job, pattern, options...), dir)
	if _, err := local.Run(t.Context(), job, c); err != nil {
		return nil, nil, err
	}
	var failures []failure
	lines, _ := os.ReadFile(filepath.Join(dir, "_quarantine.jsonl")) // it is missing if nothing has failed
	for line := range bytes.Lines(lines) {
		var f failure
		if err := json.Unmarshal(line, &f); err != nil {
			t.Fatal(err)
		}
		failures = append(failures, f)
	}
	return contentOf(t, dir), failures, nil
}

var quarantining = local.Config{MaxFailedRecords: 100}

func TestReadsWhatProtodelimWrites(t *testing.T) {
	all := fields(20_000)
	all[5] = &typepb.Field{}
	all[9000].Name = strings.Repeat("large", 500_000)
	dir := t.TempDir()
	put(t, dir, "a.pb", delimited(t, all[:10_000]...))
	put(t, dir, "b.pb")
	put(t, dir, "c.pb.gz", gzipped(t, delimited(t, all[10_000:19_000]...)))
	put(t, dir, "d", gzipped(t, delimited(t, all[19_000:]...)))
	wantRead(t, dir, all)
	wantRead(t, dir+"/*.gz", all[10_000:], source.Also(dir+"/d"))
}

func TestProtodelimReadsWhatIsWritten(t *testing.T) {
	all := append(fields(5000), &typepb.Field{})
	dir := filepath.Join(t.TempDir(), "out")
	if err := write(t, all, dir, sink.FileRows(2000)); err != nil {
		t.Fatal(err)
	}
	in := bufio.NewReader(bytes.NewReader(contentOf(t, dir)))
	for i, want := range all {
		var got typepb.Field
		if err := protodelim.UnmarshalFrom(in, &got); err != nil || !proto.Equal(&got, want) {
			t.Fatalf("message %d is %v, error %v", i, &got, err)
		}
	}
	if _, err := in.ReadByte(); err != io.EOF {
		t.Errorf("more follows: %v", err)
	}
}

func TestRoundTripWithOptions(t *testing.T) {
	for _, options := range [][]sink.Option{
		{sink.Files(5)}, {sink.Files(5), sink.Zstd()}, {sink.Gzip(), sink.FileSize(50)},
	} {
		dir := filepath.Join(t.TempDir(), "out")
		if err := write(t, fields(3), dir, options...); err != nil {
			t.Fatal(err)
		}
		wantRead(t, dir, fields(3))
	}
}

func TestUnknownFieldsSurvive(t *testing.T) {
	content := delimited(t, fields(300)...)
	got, _, err := copyAll[*emptypb.Empty](t, put(t, t.TempDir(), "a.pb", content), local.Config{})
	if err != nil || !bytes.Equal(got, content) {
		t.Errorf("the copy has %d bytes of %d, error %v", len(got), len(content), err)
	}
}

func TestMapsAreWrittenInOrder(t *testing.T) {
	m := &structpb.Struct{Fields: map[string]*structpb.Value{}}
	for i := range 100 {
		m.Fields[fmt.Sprint(i)] = structpb.NewNumberValue(float64(i))
	}
	want, err := proto.MarshalOptions{Deterministic: true}.Marshal(m)
	if err != nil {
		t.Fatal(err)
	}
	got, _, err := copyAll[*structpb.Struct](t, put(t, t.TempDir(), "a.pb", delimited(t, m)), local.Config{})
	if err != nil || !bytes.Equal(got, framed(string(want))) {
		t.Errorf("got %q, error %v", got, err)
	}
}

// Text is converted, or taken for another format, if it begins as these valid files do.
func TestBytesAreNotTakenForText(t *testing.T) {
	for name, message := range map[string]string{
		"returns only":         "\x22\x02\r\r",
		"UTF-16 mark":          "\x22" + string(framed(strings.Repeat("x", 0x1ff7f-4))),
		"skipped frame (zstd)": "\x2a\x4d\x18" + strings.Repeat("x", 0x4c) + "\x18\x01",
		"tar":                  "\x22" + string(framed(strings.Repeat("x", 252)+"ustar\x00")),
	} {
		for _, content := range [][]byte{framed(message), gzipped(t, framed(message))} {
			got, _, err := copyAll[*emptypb.Empty](t, put(t, t.TempDir(), "a", content), local.Config{})
			if err != nil || !bytes.Equal(got, framed(message)) {
				t.Errorf("%s: got %d bytes, error %v", name, len(got), err)
			}
		}
	}
}

func TestBadMessages(t *testing.T) {
	before, after := delimited(t, fields(3)...), delimited(t, fields(2)...)
	for name, c := range map[string]struct{ message, why string }{
		"malformed":        {"\x0f\xff\xff", "not in the wire format"},
		"not UTF-8":        {"\x22\x02\xff\xfe", "invalid UTF-8"},
		"malformed within": {"\x4a\x01\x0f", "cannot parse"},
		"long":             {"\x22" + string(framed(strings.Repeat("x", 600_000))), "raise --max-line"},
	} {
		places := map[string][2][]byte{"first": {nil, after}, "middle": {before, after}, "last": {before, nil}}
		for place, around := range places {
			t.Run(name+" "+place, func(t *testing.T) {
				path := put(t, t.TempDir(), "a.pb", around[0], framed(c.message), around[1])
				_, _, err := copyAll[field](t, path, local.Config{MaxLineBytes: 4096})
				faulttest.Want(t, err, fault.User, fmt.Sprintf("%s byte %d", path, len(around[0])), c.why,
					"--max-failed-records")

				got, failed, err := copyAll[field](t, path, local.Config{MaxLineBytes: 4096, MaxFailedRecords: 1})
				if err != nil || len(failed) != 1 || !bytes.Equal(got, slices.Concat(around[:]...)) {
					t.Fatalf("got %q and %v, error %v", got, failed, err)
				}
				record, err := base64.StdEncoding.DecodeString(failed[0].Record)
				hasMessage := err == nil && len(record) >= min(len(c.message), 3000) &&
					strings.HasPrefix(c.message, string(record))
				f := failed[0]
				hasPlace := f.File == path && f.Offset == len(around[0])
				if !hasMessage || !hasPlace || !strings.Contains(f.Error, c.why) {
					t.Errorf("the quarantine has %+v", f)
				}
			})
		}
	}
}

func TestDamage(t *testing.T) {
	good, rest := delimited(t, fields(50)...), delimited(t, fields(400)...)
	for name, c := range map[string]struct {
		tail []byte
		why  string
	}{
		"cut in a message": {rest[:5], "only 4 follow"},
		"cut in a length":  {[]byte{0x80}, "ends within the length"},
		"huge length":      {append([]byte("\xff\xff\xff\xff\x07"), rest...), "2147483647 bytes begins here"},
		"invalid length":   {append(bytes.Repeat([]byte{0xff}, 11), rest...), "exceeds 2 GiB"},
		"wrong length":     {append([]byte{rest[0] - 3}, rest[1:]...), "probably damaged"},
		"zeros":            {make([]byte, 4096), "protoio.EmptyMessages()"},
	} {
		plain := slices.Concat(good, c.tail)
		for suffix, content := range map[string][]byte{"": plain, ".gz": gzipped(t, plain)} {
			t.Run(name+suffix, func(t *testing.T) {
				dir := t.TempDir()
				path := put(t, dir, "a.pb"+suffix, content)
				put(t, dir, "b.pb", rest)
				_, err := read[field](t, dir)
				faulttest.Want(t, err, fault.User, fmt.Sprintf("%s byte %d:", path, len(good)), c.why)

				got, failed, err := copyAll[field](t, dir, quarantining)
				if err != nil || len(failed) != 1 || failed[0].Lost != "file" || !bytes.Equal(got, rest) {
					t.Errorf("got %d bytes and %v, error %v", len(got), failed, err)
				}
				got, failed, err = copyAll[field](t, dir, quarantining, source.KeepBeforeDamage())
				isListed := len(failed) == 1 && failed[0].Offset == len(good)
				if err != nil || !isListed || !bytes.Equal(got, slices.Concat(good, rest)) {
					t.Fatalf("before the damage: got %d bytes and %v, error %v", len(got), failed, err)
				}
				lost := len(c.tail)
				if suffix != "" { // the place in a compressed file is unknown
					lost = len(content)
				}
				if failed[0].LostBytes != lost {
					t.Errorf("%d bytes count as lost, want %d", failed[0].LostBytes, lost)
				}
			})
		}
	}
}

func TestDamagedCompression(t *testing.T) {
	plain := delimited(t, fields(20_000)...)
	packed := gzipped(t, plain)
	path := put(t, t.TempDir(), "a.pb.gz", packed[:len(packed)/2])
	_, err := read[field](t, path)
	faulttest.Want(t, err, fault.User, path, "the compressed file is truncated")
	got, failed, err := copyAll[field](t, path, quarantining, source.KeepBeforeDamage())
	if err != nil || len(failed) != 1 || len(got) < len(plain)/3 || !bytes.HasPrefix(plain, got) {
		t.Errorf("got %d bytes and %v, error %v", len(got), failed, err)
	}

	packed[len(packed)-6]++ // in the checksum
	first := engine.Limit(protoio.Read[field](engine.NewJob("limit"), put(t, t.TempDir(), "a.pb.gz", packed)), 1)
	_, err = local.Collect(t.Context(), first)
	faulttest.Want(t, err, fault.User, "the compressed file is damaged")
}

// withLengths returns messages, each after what prefix makes of its length.
func withLengths(t *testing.T, messages []field, prefix func(n uint32) []byte) (file []byte) {
	t.Helper()
	for _, m := range messages {
		data, err := proto.Marshal(m)
		if err != nil {
			t.Fatal(err)
		}
		file = slices.Concat(file, prefix(uint32(len(data))), data)
	}
	return file
}

func TestOtherFormats(t *testing.T) {
	bigEndian := func(n uint32) []byte { return binary.BigEndian.AppendUint32(nil, n) }
	littleEndian := func(n uint32) []byte { return binary.LittleEndian.AppendUint32(nil, n) }
	tfRecord := func(n uint32) []byte {
		length := binary.LittleEndian.AppendUint64(nil, uint64(n))
		sum := crc32.Checksum(length, crc32.MakeTable(crc32.Castagnoli))
		return binary.LittleEndian.AppendUint32(length, bits.RotateLeft32(sum, 17)+0xa282ead8)
	}
	for _, c := range []struct {
		is      string
		content []byte
	}{
		{"csvio.Read", []byte("id,name\n1,Ann\n2,Bob\n")},
		{"csvio.Read", []byte("\ufeffid,name\r\n" + strings.Repeat("1,Ann\r\n", 5000))},
		{"jsonio.Read", gzipped(t, []byte(strings.Repeat(`{"id":1,"name":"Ann"}`+"\n", 5000)))},
		{"parquetio.Read", []byte("PAR1\x15\x04\x15\x10")},
		{"a single message", withLengths(t, fields(1), func(uint32) []byte { return nil })},
		{"a single message", withLengths(t, fields(900), func(uint32) []byte { return nil })},
		{"TFRecord", withLengths(t, fields(1), tfRecord)},
		{"big-endian", withLengths(t, fields(5), bigEndian)}, // which protodelim reads without an error
		{"big-endian", withLengths(t, fields(900)[150:], bigEndian)},
		{"gRPC", withLengths(t, fields(5), func(n uint32) []byte { return append([]byte{0}, bigEndian(n)...) })},
		{"little-endian", withLengths(t, fields(900), littleEndian)},
		{"compressed twice", gzipped(t, gzipped(t, delimited(t, fields(5)...)))},
	} {
		t.Run(c.is, func(t *testing.T) {
			path := put(t, t.TempDir(), "a", c.content)
			_, _, err := copyAll[field](t, path, quarantining)
			faulttest.Want(t, err, fault.Permanent, path, c.is)
		})
	}
}

func TestEmptyMessages(t *testing.T) {
	empty := []field{{}}
	for _, all := range [][]field{slices.Repeat(empty, 40_000), append(slices.Repeat(empty, 3), fields(1)...)} {
		path := put(t, t.TempDir(), "a.pb", delimited(t, all...))
		if _, err := read[field](t, path); !strings.Contains(fmt.Sprint(err), "protoio.EmptyMessages()") {
			t.Errorf("error %v", err)
		}
		wantRead(t, path, all, protoio.EmptyMessages())

		for _, name := range []string{"out", "day=1"} {
			dir := filepath.Join(t.TempDir(), name)
			if err := write(t, all, dir); err != nil {
				t.Fatal(err)
			}
			wantRead(t, dir, all)
		}
	}
}

// An unfinished download of an output has the manifest, and parts of the right size.
func TestZerosInDamagedPart(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "out")
	all := fields(1000)
	if err := write(t, all, dir, sink.Files(1)); err != nil {
		t.Fatal(err)
	}
	part := contentOf(t, dir)
	clear(part[len(delimited(t, all[:500]...)):])
	put(t, dir, "part-00000.pb", part)
	if got, err := read[field](t, dir); !strings.Contains(fmt.Sprint(err), "or more zeros follow") {
		t.Errorf("%d messages, error %v", len(got), err)
	}
}

func TestOnlyNewFiles(t *testing.T) {
	all := fields(4)
	in, out := t.TempDir(), filepath.Join(t.TempDir(), "out")
	for i, m := range all {
		put(t, in, fmt.Sprint(i), delimited(t, m))
		job := engine.NewJob("new")
		protoio.WriteWith(protoio.Read[field](job, in, source.OnlyNewFiles()), out, sink.Append())
		if _, err := local.Run(t.Context(), job, local.Config{}); err != nil {
			t.Fatal(err)
		}
	}
	got, err := read[field](t, out)
	slices.SortFunc(got, func(a, b field) int { return int(a.GetNumber() - b.GetNumber()) })
	if err != nil || !bytes.Equal(delimited(t, got...), delimited(t, all...)) {
		t.Errorf("got %v, error %v", got, err)
	}
	err = write(t, []*typepb.Option{{Name: "other"}}, out, sink.Append())
	faulttest.Want(t, err, fault.Permanent, "google.protobuf.Field", "google.protobuf.Option")
}

func TestStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		all := append(fields(10_000), slices.Repeat([]field{{}}, 600)...) // the manifest vouches for the zeros
		out := objecttest.NewDistant(t).Root + "out"
		if err := write(t, all, out); err != nil {
			t.Fatal(err)
		}
		wantRead(t, out, all)
		faulttest.Want(t, write(t, []*typepb.Option{{}}, out, sink.Append()), fault.Permanent,
			"was written with messages of")
	})
}

// A sort reads a sample of the files first, and shuffles the messages.
func TestSort(t *testing.T) {
	all := fields(100_000)
	dir := t.TempDir()
	put(t, dir, "a.pb", delimited(t, all[50_000:]...))
	put(t, dir, "b.pb.gz", gzipped(t, delimited(t, all[:50_000]...)))
	job := engine.NewJob("sort")
	out := filepath.Join(t.TempDir(), "out")
	protoio.Write(engine.SortBy(protoio.Read[field](job, dir), engine.Asc(field.GetNumber)), out)
	if _, err := local.Run(t.Context(), job, local.Config{MemoryBytes: 64 << 20, Partitions: 3}); err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(contentOf(t, out), delimited(t, all...)) {
		t.Error("the output differs from the sorted messages")
	}
}

func TestNilMessage(t *testing.T) {
	err := write(t, []field{{}, nil}, filepath.Join(t.TempDir(), "out"))
	faulttest.Want(t, err, fault.User, "the message is nil")
}

func TestMistakes(t *testing.T) {
	for want, build := range map[string]func(*engine.Job){
		"is not a generated message": func(job *engine.Job) { protoio.Read[proto.Message](job, "in") },
		"leave out source.FileName":  func(job *engine.Job) { protoio.Read[field](job, "in", source.FileName("name")) },
		"reads no text":              func(job *engine.Job) { protoio.Read[field](job, "in", source.Encoding("utf-8")) },
		"leave out sink.By": func(job *engine.Job) {
			protoio.WriteWith(engine.FromSlice(job, fields(1)), "out", sink.By("name"))
		},
	} {
		job := engine.NewJob("mistake")
		build(job)
		faulttest.Want(t, job.Err(), fault.Permanent, want)
	}
}
