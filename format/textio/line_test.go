package textio

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"fletch/engine"
	"fletch/format/internal/filename"
	"fletch/format/internal/input"
	"fletch/format/internal/input/inputtest"
	"fletch/format/internal/lines"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/files/storagetest"
	"fletch/internal/base/plan"
	"fletch/local"
	_ "fletch/test/seed" // seeds rapid
)

// readPlaced returns all records of a reader and checks that Position agrees with them.
func readPlaced(t interface{ Fatal(...any) }, plain *reader) []Line {
	in := engine.Source[struct{}]{Open: func(*engine.Task, plan.Split) (engine.Reader, error) { return lineReader{plain}, nil }}
	if err := filename.Add(&in, reflect.TypeFor[Line](), "file"); err != nil {
		t.Fatal(err)
	}
	r, err := in.Open(nil, plan.Split{})
	if err != nil {
		t.Fatal(err)
	}
	codec, err := batch.CodecOf[Line]()
	if err != nil {
		t.Fatal(err)
	}
	d := codec.NewDecoder()
	var all []Line
	for {
		rec, err := r.Next()
		if err == io.EOF {
			if err := r.Close(); err != nil {
				t.Fatal(err)
			}
			return all
		}
		if err != nil {
			t.Fatal(err)
		}
		if err := d.Reset(rec); err != nil {
			t.Fatal(err)
		}
		if n := d.Len(); n == 0 {
			t.Fatal("a batch of ", n, " rows")
		}
		some := make([]Line, d.Len())
		d.Read(some, 0)
		for i, l := range some {
			// Position names the file in the same way as the input does.
			if at := r.Position(i); !strings.HasSuffix(input.Position(l.File, l.Offset), at) {
				t.Fatal("the line is said to stand at ", at, ": ", l)
			}
		}
		all = append(all, some...)
		rec.Release()
	}
}

// wantPlaced splits a file independently of the reader.
func wantPlaced(path string, content []byte) []Line {
	var want []Line
	for _, l := range wantLines(path, content) {
		var offset int64
		if _, err := fmt.Sscanf(l.at[len(path):], " byte %d", &offset); err != nil {
			panic(err)
		}
		want = append(want, Line{path, offset, l.text})
	}
	return want
}

// Lines know their file and offset, however files are split and however many lines are read together.
func TestLinesKnowTheirPlace(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var ranges []plan.FileRange
		var want []Line
		for k := range rapid.IntRange(0, 4).Draw(t, "files") {
			content := []byte(strings.Join(rapid.SliceOfN(rapid.SampledFrom([]string{"\n", "\r\n", "a", "some words\n"}), 0, 30).Draw(t, "fragments"), ""))
			whole := storagetest.Put(fmt.Sprint("placed", k), content)
			cut := int64(rapid.IntRange(0, len(content)).Draw(t, "cut"))
			first, second := whole, whole
			first.Length, second.Offset, second.Length = cut, cut, whole.Length-cut
			ranges = append(ranges, first, second)
			want = append(want, wantPlaced(whole.Path, content)...)
		}
		r := newReader(context.Background(), ranges, 1<<20, inputtest.Ample(), now)
		r.lines.Chunk = rapid.IntRange(1, 100).Draw(t, "chunk")
		if got := readPlaced(t, r); !slices.Equal(got, want) {
			t.Fatalf("got %+v\nwant %+v", got, want)
		}
	})
}

// The lines of several blocks have an absolute name, also if the file has a relative path.
func TestManyPlacedLines(t *testing.T) {
	dir := t.TempDir()
	t.Chdir(dir)
	content := bytes.Repeat([]byte("\n"), lines.ChunkBytes+1)
	if err := os.WriteFile("blank.txt", content, 0o666); err != nil {
		t.Fatal(err)
	}
	in := plan.FileRange{Path: "blank.txt", Length: int64(len(content)), Size: int64(len(content))}
	got := readPlaced(t, newReader(context.Background(), []plan.FileRange{in}, 1<<20, inputtest.Ample(), now))
	if want := wantPlaced(filepath.Join(dir, "blank.txt"), content); !slices.Equal(got, want) {
		t.Errorf("got %d lines, want %d; the first is %+v", len(got), len(want), got[:min(len(got), 1)])
	}
}

func TestReadLines(t *testing.T) {
	dir := t.TempDir()
	var want []Line
	for name, content := range map[string][]byte{"a.txt": sample(), "b.gz": []byte("one\ntwo"), "c.txt": []byte("\nthree\n")} {
		plain := content
		if filepath.Ext(name) == ".gz" {
			content = storagetest.Zip(t, ".gz", content)
		}
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, content, 0o666); err != nil {
			t.Fatal(err)
		}
		want = append(want, wantPlaced(path, plain)...)
	}
	slices.SortStableFunc(want, func(a, b Line) int { return strings.Compare(a.File, b.File) })
	got, err := local.Collect(t.Context(), ReadLines(engine.NewJob("lines"), dir))
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("got %d lines, want %d: %v", len(got), len(want), err)
	}
}
