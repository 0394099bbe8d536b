package jsonio

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"fletch/fault"
	"fletch/format/internal/input/inputtest"
	"fletch/format/internal/lines"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/diag/faulttest"
	"fletch/internal/base/files/storagetest"
	"fletch/internal/base/plan"
	_ "fletch/test/seed" // seeds rapid
)

// now reads immediately instead of in parallel.
func now(read func() (lines.Block, error)) (await, join func() (lines.Block, error)) {
	b, err := read()
	result := func() (lines.Block, error) { return b, err }
	return result, result
}

// test is how a test reads.
type test struct {
	settings
	chunk       int
	quarantined []string // what was quarantined, with its place and reason; nil: nothing is
}

func newTest() *test {
	return &test{chunk: lines.ChunkBytes,
		ctx: context.Background(), maxLine: 1 << 20, memory: inputtest.Ample(), start: now,
		do: func(f func() error) error { return f() }, alive: func() {},
		reject: func(string, int64, []byte, error) (bool, error) { return false, nil }}
}

// quarantine makes a test quarantine all bad records.
func (s *test) quarantine() {
	s.reject = func(file string, offset int64, record []byte, why error) (bool, error) {
		s.quarantined = append(s.quarantined, fmt.Sprintf("%d %s: %v", offset, record, why))
		return true, nil
	}
}

// readFiles returns the records of files, and where each begins.
func readFiles[T any](t interface{ Fatal(...any) }, s *test, files ...plan.FileRange) (rows []T, at []int64, err error) {
	codec, err := batch.CodecOf[T]()
	if err != nil {
		t.Fatal(err)
	}
	s.members, s.arrays = shapeOf(codec.Rows(), reflect.TypeFor[T]())
	r := newReader(files, codec.Schema(), codec.Rows().Scalar(), &s.settings)
	r.blocks.Chunk = s.chunk
	d := codec.NewDecoder()
	for {
		rec, err := r.Next()
		if err != nil {
			if closeErr := r.Close(); closeErr != nil {
				t.Fatal(closeErr)
			}
			if err == io.EOF {
				err = nil
			}
			return rows, at, err
		}
		if err := d.Reset(rec); err != nil {
			t.Fatal(err)
		}
		more := make([]T, rec.NumRows())
		d.Read(more, 0)
		rows = append(rows, more...)
		for i := range more {
			_, offset := r.Place(i)
			at = append(at, offset)
		}
	}
}

func readText[T any](t *testing.T, text string) ([]T, error) {
	t.Helper()
	rows, _, err := readFiles[T](t, newTest(), storagetest.Put(t.Name(), []byte(text)))
	return rows, err
}

type event struct {
	User string
	N    batch.Optional[int]
}

func events(names ...string) (all []event) {
	for i, name := range names {
		all = append(all, event{User: name, N: batch.Some(i + 1)})
	}
	return all
}

func TestForms(t *testing.T) {
	want := events("a", "b")
	for name, text := range map[string]string{
		"lines":              "{\"User\":\"a\",\"N\":1}\n{\"User\":\"b\",\"N\":2}\n",
		"no end":             "{\"User\":\"a\",\"N\":1}\n{\"User\":\"b\",\"N\":2}",
		"Windows":            "\xef\xbb\xbf{\"User\":\"a\",\"N\":1}\r\n\r\n{\"User\":\"b\",\"N\":2}\r\n",
		"blank lines":        "\n  \n{\"User\":\"a\",\"N\":1}\n\n\n {\"User\" : \"b\", \"N\": 2 } \n\n",
		"commas":             "{\"User\":\"a\",\"N\":1},\n{\"User\":\"b\",\"N\":2},\n",
		"array":              `[{"User":"a","N":1},{"User":"b","N":2}]`,
		"array, marked":      "\xef\xbb\xbf" + `[{"User":"a","N":1},{"User":"b","N":2}]` + "\r\n",
		"array of lines":     "[\n{\"User\":\"a\",\"N\":1},\n{\"User\":\"b\",\"N\":2}\n]\n",
		"indented array":     "[\n  {\n    \"User\": \"a\",\n    \"N\": 1\n  },\n  {\n    \"User\": \"b\",\n    \"N\": 2\n  }\n]\n",
		"indented":           "{\n  \"User\": \"a\",\n  \"N\": 1\n}\n{\n  \"User\": \"b\",\n  \"N\": 2\n}\n",
		"one after another":  `{"User":"a","N":1}{"User":"b","N":2}`,
		"two arrays":         "[{\"User\":\"a\",\"N\":1}]\n[{\"User\":\"b\",\"N\":2}]\n",
		"more fields":        "{\"id\":{\"User\":[{}]},\"User\":\"a\",\"N\":1}\n{\"User\":\"b\",\"N\":2,\"x\":null}\n",
		"UTF-16":             "\xff\xfe" + strings.Join(strings.Split("{\"User\":\"a\",\"N\":1}\n{\"User\":\"b\",\"N\":2}\n", ""), "\x00") + "\x00",
		"lines of old Macs":  "{\"User\":\"a\",\"N\":1}\r{\"User\":\"b\",\"N\":2}\r",
		"other names' cases": "{\"user\":\"a\",\"n\":1}\n{\"USER\":\"b\",\"N\":2}\n",
	} {
		t.Run(name, func(t *testing.T) {
			for _, chunk := range []int{1, 7, lines.ChunkBytes} {
				s := newTest()
				s.chunk = chunk
				got, _, err := readFiles[event](t, s, storagetest.Put(t.Name(), []byte(text)))
				if err != nil || !reflect.DeepEqual(got, want) {
					t.Errorf("%d bytes at once: %v, error %v", chunk, got, err)
				}
			}
			for _, suffix := range []string{".gz", ".zst"} {
				got, _, err := readFiles[event](t, newTest(), storagetest.Put(t.Name()+suffix, storagetest.Zip(t, suffix, []byte(text))))
				if err != nil || !reflect.DeepEqual(got, want) {
					t.Errorf("%s: %v, error %v", suffix, got, err)
				}
			}
		})
	}
}

func TestScalars(t *testing.T) {
	for _, text := range []string{"1\n30.0\n-2\n", "[1, 30.0, -2]", "[\n 1,\n 3e1,\n \"-2\"\n]"} {
		if got, err := readText[int](t, text); err != nil || !slices.Equal(got, []int{1, 30, -2}) {
			t.Errorf("%q: %v, error %v", text, got, err)
		}
	}
	// Records that are arrays are always in lines.
	if got, err := readText[[]int](t, "[1, 2]\n[]\nnull\n"); err != nil || !reflect.DeepEqual(got, [][]int{{1, 2}, {}, nil}) {
		t.Errorf("%v, error %v", got, err)
	}
}

func TestErrorsOfRead(t *testing.T) {
	for text, words := range map[string][]string{
		"{\"User\":\"a\"}\n{\"User\":\"b\",\"N\":\"x\"}\n":    {" line 2, field N: \"x\" is not a valid int64 (--max-failed-records"},
		"{\"User\":\"a\"}\n{\"N\":1}\n":                       {" line 2, field User: it is missing: make it an Optional"},
		"{\"User\":null}\n":                                   {" line 1, field User: null is not a valid string: make it an Optional"},
		"{\"User\":\"a\"} {\"User\":\"b\"\n":                  {" line 1 (byte 13)", "the text ends within a value"},
		"{\"User\":\"a\"}\n{\"User\":\"b\n":                   {" line 2, field User: the string is not closed: \"b is not"},
		"{\"User\":\"a\"}\nUser b\n":                          {" line 2, User b is not valid JSON"},
		"[{\"User\":\"a\"},\n{\"User\":\"b\"},\n":             {" (byte 28)", "the file ends within its array"},
		"[{\"User\":\"a\"},\n{\"User\":\"b\", \"N\": {}}]":    {" line 2 (byte 15), field N: {} is not a valid int64"},
		"{\"User\":\"" + strings.Repeat("x", 1<<20) + "\"}\n": {" byte 0: the line is longer than 1048576 bytes", "--max-line"},
	} {
		_, err := readText[event](t, text)
		faulttest.Want(t, err, fault.User, words...)
	}
}

func TestQuarantine(t *testing.T) {
	for text, want := range map[string]string{
		"{\"User\":\"a\",\"N\":1}\n{\"User\"\n{\"User\":\"b\",\"N\":2}\n{\"User\":[],\"N\":{}}\n": "" +
			"19 {\"User\": the line ends within a value\n46 {\"User\":[],\"N\":{}}: field N: {} is not a valid int64",
		"[{\"User\":\"a\",\"N\":1},\n{\"User\",\"N\":[7,8]},\n{\"User\":\"b\",\"N\":2},{\"N\": 3}]": "" +
			"21 {\"User\",\"N\":[7,8]}: a colon is missing: ,\"N\":[7,8]}, is not valid JSON\n60 {\"N\": 3}: field User: it is missing: make it an Optional if it may be, or give it the name that the file has, with a tag such as `fletch:\"user_id\"`",
		"[{\"User\":\"a\",\"N\":1},{\"User\":\"b\",\"N\":2},{\"Us": "" +
			"39 {\"Us: the string is not closed: \"Us is not valid JSON\n43 : the file ends within its array: it was probably truncated, so write it again",
		"{\n\"User\":\"a\",\"N\":1}\n{\n\"User\":\"x\",\n\"N\":true}\n{\"User\":\"b\",\"N\":2}": "" +
			"20 {\n\"User\":\"x\",\n\"N\":true}: field N: true is not a valid int64",
	} {
		s := newTest()
		s.quarantine()
		got, _, err := readFiles[event](t, s, storagetest.Put(t.Name(), []byte(text)))
		if err != nil || !reflect.DeepEqual(got, events("a", "b")) {
			t.Errorf("%q: %v, error %v", text, got, err)
		}
		if quarantined := strings.Join(s.quarantined, "\n"); quarantined != want {
			t.Errorf("%q\n quarantined %s\n      want %s", text, quarantined, want)
		}
	}
}

// everything has a field of each kind.
type everything struct {
	Bool   bool
	I8     int8
	I64    int64
	U64    uint64
	F32    float32
	F64    float64
	Text   string `fletch:"t \" x"`
	Bytes  []byte
	Wait   time.Duration
	At     time.Time
	In     struct{ A, B string }
	Maybe  batch.Optional[struct{ C []batch.Optional[uint16] }]
	Box    batch.Optional[[]byte]
	Words  batch.Optional[string]
	When   batch.Optional[time.Time]
	List   []string
	Array  [2]int
	Inners []struct{ D [][]bool }
}

func drawEverything(t *rapid.T) everything {
	var e everything
	e.Bool, e.I8, e.I64, e.U64 = rapid.Bool().Draw(t, "Bool"), rapid.Int8().Draw(t, "I8"), rapid.Int64().Draw(t, "I64"), rapid.Uint64().Draw(t, "U64")
	e.F32 = rapid.Float32Range(-math.MaxFloat32, math.MaxFloat32).Draw(t, "F32")
	e.F64 = rapid.Float64Range(-math.MaxFloat64, math.MaxFloat64).Draw(t, "F64")
	e.Text = rapid.String().Draw(t, "Text")
	bytes := rapid.OneOf(rapid.Just([]byte(nil)), rapid.SliceOf(rapid.Byte()))
	e.Bytes = bytes.Draw(t, "Bytes")
	e.Wait = time.Duration(rapid.Int64().Draw(t, "Wait"))
	instant := rapid.Custom(func(t *rapid.T) time.Time {
		return time.Unix(rapid.Int64Range(-62135596800, 253402300799).Draw(t, "sec"), rapid.Int64Range(0, 999_999_999).Draw(t, "ns")).UTC()
	})
	e.At = instant.Draw(t, "At")
	e.In.A, e.In.B = rapid.String().Draw(t, "A"), rapid.String().Draw(t, "B")
	if rapid.Bool().Draw(t, "Maybe") {
		e.Maybe.Valid = true
		for _, c := range rapid.SliceOf(rapid.Uint16()).Draw(t, "C") {
			e.Maybe.Value.C = append(e.Maybe.Value.C, batch.Optional[uint16]{Value: c, Valid: c > 0})
		}
	}
	if b := bytes.Draw(t, "Box"); b != nil { // nil reads back as no value
		e.Box = batch.Some(b)
	}
	if rapid.Bool().Draw(t, "more") {
		e.Words, e.When = batch.Some(rapid.String().Draw(t, "Words")), batch.Some(instant.Draw(t, "When"))
		e.List = rapid.SliceOf(rapid.String()).Draw(t, "List")
		e.Inners = []struct{ D [][]bool }{{nil}, {[][]bool{{true, false}, nil, {}}}}
	}
	e.Array = [2]int{rapid.Int().Draw(t, "0"), rapid.Int().Draw(t, "1")}
	return e
}

// Read returns what Write wrote, wherever the file is cut into splits.
func TestRoundTrip(t *testing.T) {
	t.Run("everything", roundTrip(rapid.Custom(drawEverything)))
	t.Run("string", roundTrip(rapid.String()))
	t.Run("optional", roundTrip(rapid.Map(rapid.Int(), func(i int) batch.Optional[int] { return batch.Optional[int]{Value: i, Valid: i != 0} })))
	t.Run("list", roundTrip(rapid.OneOf(rapid.Just([]int(nil)), rapid.SliceOf(rapid.Int()))))
	t.Run("time", roundTrip(rapid.Map(rapid.Int64Range(0, 1e9), func(s int64) time.Time { return time.Unix(s, 1).UTC() })))
	t.Run("pair", roundTrip(rapid.Map(rapid.String(), func(s string) batch.KV[string, [1]string] {
		return batch.KV[string, [1]string]{Key: s, Value: [1]string{s}}
	})))
	t.Run("nothing", roundTrip(rapid.Just(struct{}{})))
}

func roundTrip[T any](draw *rapid.Generator[T]) func(*testing.T) {
	return func(t *testing.T) {
		rapid.Check(t, func(rt *rapid.T) {
			rows := rapid.SliceOfN(draw, 0, 6).Draw(rt, "rows")
			rec, schema := record(t, rows...)
			var out bytes.Buffer
			w := newWriter(schema, isScalar[T](), &out)
			if err := errors.Join(w.Write(rec), w.Close()); err != nil {
				rt.Fatal(err)
			}
			whole := storagetest.Put("round trip", out.Bytes())
			whole.Plain = true // only such files are cut
			cuts := append(rapid.SliceOfN(rapid.IntRange(0, out.Len()), 0, 4).Draw(rt, "cuts"), 0, out.Len())
			slices.Sort(cuts)
			var ranges []plan.FileRange
			for i := range len(cuts) - 1 {
				r := whole
				r.Offset, r.Length = int64(cuts[i]), int64(cuts[i+1]-cuts[i])
				ranges = append(ranges, r)
			}
			s := newTest()
			s.chunk = rapid.IntRange(1, 100).Draw(rt, "chunk")
			got, at, err := readFiles[T](rt, s, ranges...)
			if err != nil || len(got) != len(rows) || len(rows) > 0 && !reflect.DeepEqual(got, rows) {
				rt.Fatalf("%s\n got %+v, error %v\nwant %+v", out.Bytes(), got, err, rows)
			}
			for _, offset := range at {
				if offset > 0 && out.Bytes()[offset-1] != '\n' {
					rt.Fatalf("a record is said to begin at %d in %s", offset, out.Bytes())
				}
			}
		})
	}
}

// An array is read by the task of the file's beginning, and all others leave it alone.
func TestArrayInRanges(t *testing.T) {
	text := []byte("[\n" + strings.Repeat("{\"User\":\"a\",\n\"N\":1},\n", 1000) + "{\"User\":\"a\"}]\n")
	whole := storagetest.Put("array", text)
	whole.Plain = true
	for i, want := range []int{1001, 0, 0} {
		r := whole
		r.Length = whole.Size / 3
		r.Offset = int64(i) * r.Length
		got, _, err := readFiles[event](t, newTest(), r)
		if err != nil || len(got) != want {
			t.Errorf("range %d has %d records, error %v", i, len(got), err)
		}
	}
}

// A sample has records from all over an array if each of them has a line. Otherwise it has those at the beginning.
func TestSampledArray(t *testing.T) {
	for between, want := range map[string]int{",\n": 10, ",": 6, ",\n\n": 9} {
		text := []byte("[" + strings.Repeat("{\"User\":\"a\"}"+between, 999) + "{\"User\":\"a\"}]")
		s := newTest()
		s.sample, s.chunk = true, 100
		var ranges []plan.FileRange
		for _, offset := range []int64{0, 8000} {
			in := storagetest.Put("sampled", text)
			in.Plain, in.Offset, in.Length = true, offset, 70
			ranges = append(ranges, in)
		}
		got, _, err := readFiles[event](t, s, ranges...)
		if err != nil || len(got) != want {
			t.Errorf("%q between records: %d records, error %v", between, len(got), err)
		}
	}
}

// Records that are much larger in memory than in the file take memory for their size, and come in small batches.
func TestMemory(t *testing.T) {
	type wide struct {
		A batch.Optional[[1000]int64]
	}
	m := &inputtest.Memory{Limit: 64 << 20}
	s := newTest()
	s.memory = m
	in := storagetest.Put("small records", bytes.Repeat([]byte("{}\n"), 12_000)) // 96 MB as columns
	got, _, err := readFiles[wide](t, s, in)
	if err != nil || len(got) != 12_000 || m.Used() != 0 {
		t.Errorf("%d records, error %v, %d bytes are held at the end", len(got), err, m.Used())
	}
	s.memory = &inputtest.Memory{Limit: 8 << 20}
	in = storagetest.Put("small elements", []byte("["+strings.Repeat("null,", 50_000)+"null]\n"))
	_, _, err = readFiles[[]batch.Optional[[1000]int64]](t, s, in)
	faulttest.Want(t, err, fault.User, "test://small elements byte 0: to read the record, ", "--memory")
}

// A file that grows while the job runs is read up to its length when it was listed, and then to the end of the record.
func TestGrownFile(t *testing.T) {
	listed := "{\n\"User\":\"a\",\"N\":1}\n{\n\"User\":\"b\","
	in := storagetest.Put("grown", []byte(listed+"\"N\":2}\n{\n\"User\":\"c\"}\n"))
	in.Size, in.Length, in.Plain = int64(len(listed)), int64(len(listed)), true
	got, _, err := readFiles[event](t, newTest(), in)
	if err != nil || !reflect.DeepEqual(got, events("a", "b")) {
		t.Errorf("%v, error %v", got, err)
	}
}
