package warcio

import (
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow/go/v15/arrow/array"
	"go.uber.org/goleak"

	"fletch/format/internal/input/inputtest"
	"fletch/format/internal/lines"
	"fletch/internal/base/files/storagetest"
	"fletch/internal/base/plan"
	"fletch/internal/driver/probe"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func record(typ, content string) string {
	return fmt.Sprintf("WARC/1.0\r\nWARC-Type: %s\r\nWARC-Date: 2026-05-01T10:00:00Z\r\nContent-Length: %d\r\n\r\n%s\r\n\r\n", typ, len(content), content)
}

func resources(contents ...string) (text string) {
	for _, c := range contents {
		text += record("resource", c)
	}
	return text
}

func gz(t testing.TB, text string) string { return string(storagetest.Zip(t, ".gz", []byte(text))) }

// contentsOf reads the resources of some files in chunks of a size.
func contentsOf(t testing.TB, chunk int, m *inputtest.Memory, texts ...string) (contents []string, err error) {
	strict := func(string, int64, []byte, error) (bool, error) { return false, nil }
	return readContents(t, chunk, m, texts, probeTask{&probe.Request{Reject: strict}})
}

func readContents(t testing.TB, chunk int, m *inputtest.Memory, texts []string, as task) (contents []string, _ error) {
	var files []plan.FileRange
	for i, text := range texts {
		files = append(files, storagetest.Put(fmt.Sprint(i), []byte(text)))
	}
	r, _ := newReader(as, &options{types: []string{"resource"}, lenient: true}, files, lines.Config{
		Context: t.Context(), Chunk: chunk, MaxLine: 4 << 20, Memory: m, Start: probe.Lazily[lines.Block],
	})
	for {
		rec, err := r.Next()
		if err != nil {
			if err == io.EOF {
				err = nil
			}
			if err = errors.Join(err, r.Close()); m.Used() != 0 {
				t.Errorf("%d bytes are still held", m.Used())
			}
			return contents, err
		}
		for row := range int(rec.NumRows()) {
			contents = append(contents, rec.Column(rec.Schema().FieldIndices("content")[0]).(*array.String).Value(row))
		}
	}
}

func expectError(t *testing.T, err error, text string) {
	t.Helper()
	if (err == nil) != (text == "") || err != nil && !strings.Contains(err.Error(), text) {
		t.Errorf("the error is %v, want %q", err, text)
	}
}

func TestChunksMayEndAnywhere(t *testing.T) {
	want := []string{"", "a\r\n\r\n", resources("nested"), "\x00\xff\r"}
	text := resources(want[:2]...) + record("request", "skipped") + resources(want[2:]...)
	for chunk := 1; chunk <= len(text); chunk++ {
		if got, err := contentsOf(t, chunk, inputtest.Ample(), text, "", text); err != nil || !slices.Equal(got, slices.Repeat(want, 2)) {
			t.Fatalf("in chunks of %d bytes: %q, %v", chunk, got, err)
		}
	}
}

func TestRecordsOfAllSizes(t *testing.T) {
	var want []string
	for random := rand.New(rand.NewPCG(1, 2)); len(want) < 100; {
		want = append(want, strings.Repeat(fmt.Sprint(len(want)), random.IntN(1<<random.IntN(20))))
	}
	if got, err := contentsOf(t, lines.ChunkBytes, inputtest.Ample(), gz(t, resources(want...))); err != nil || !slices.Equal(got, want) {
		t.Errorf("got %.10q, %v", got, err)
	}
}

func TestForms(t *testing.T) {
	a, b, utf16 := resources("a"), resources("bcd"), "\xff\xfe"+strings.Repeat("a\x00", 20_000)
	for name, c := range map[string]struct{ text, want, err string }{
		"newlines":         {text: strings.ReplaceAll(a+b, "\r", ""), want: "a bcd"},
		"lower case":       {text: strings.ReplaceAll(a, "Content-Length: ", "content-length:"), want: "a"},
		"separators":       {text: "\n" + a + "\r\n\x00\x00" + strings.TrimSpace(b), want: "a bcd"},
		"UTF-16 content":   {text: resources(utf16), want: utf16},
		"UTF-16, shifted":  {text: resources(" " + utf16), want: " " + utf16},
		"another format":   {text: "{}\n", err: "not a WARC file"},
		"short length":     {a + strings.Replace(b, ": 3", ": 2", 1) + a, "a", "byte 90: the record does not end"},
		"long length":      {a + strings.Replace(b, ": 3", ": 30", 1) + a, "a", "does not end"},
		"huge length":      {a + strings.Replace(b, ": 3", ": 3000000000000", 1), "a", "quarantines such records"},
		"cut":              {a + b[:len(b)-5], "a", "ends within"},
		"negative length":  {a + strings.Replace(b, ": 3", ": -3", 1), "a", "valid Content-Length"},
		"interrupted":      {a + a[:45] + b, "a", "do not end"},
		"endless headers":  {a + a[:45] + strings.Repeat("a: b\n", maxHeaderBytes/4), "a", "do not end"},
		"overlong content": {a + resources(strings.Repeat("x", 4<<20+1)), "a", "raise --max-line"},
	} {
		t.Run(name, func(t *testing.T) {
			got, err := contentsOf(t, lines.ChunkBytes, inputtest.Ample(), c.text)
			if expectError(t, err, c.err); strings.Join(got, " ") != c.want {
				t.Errorf("got %.40q, want %.40q", got, c.want)
			}
		})
	}
}

func TestOnlyWantedRecordsTakeMemory(t *testing.T) {
	large := strings.Repeat("x", 3<<20)
	_, err := contentsOf(t, lines.ChunkBytes, &inputtest.Memory{}, record("response", large+large))
	expectError(t, err, "")
	_, err = contentsOf(t, lines.ChunkBytes, &inputtest.Memory{Limit: 3 << 20, Slow: true}, resources(large, large))
	expectError(t, err, "")
	_, err = contentsOf(t, lines.ChunkBytes, &inputtest.Memory{Limit: 1 << 20}, resources(large))
	expectError(t, err, "byte 0: to read the record")
}

func FuzzReader(f *testing.F) {
	f.Add(resources("a", "") + record("request", "b"))
	f.Fuzz(func(t *testing.T, text string) {
		whole, err := contentsOf(t, lines.ChunkBytes, inputtest.Ample(), text)
		parts, partsErr := contentsOf(t, 7, inputtest.Ample(), text)
		if !slices.Equal(whole, parts) || (err == nil) != (partsErr == nil) {
			t.Errorf("got %q, %v at once, but %q, %v in small chunks", whole, err, parts, partsErr)
		}
	})
}

func BenchmarkReader(b *testing.B) {
	text := strings.Repeat(resources(strings.Repeat("some words of a page\n", 250)), 2000)
	b.SetBytes(int64(len(text)))
	for b.Loop() {
		contentsOf(b, lines.ChunkBytes, inputtest.Ample(), text)
	}
}
