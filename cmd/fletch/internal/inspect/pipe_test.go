package inspect

import (
	"compress/gzip"
	"io"
	"os"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"
	"github.com/apache/arrow/go/v15/arrow/ipc"
	"github.com/apache/arrow/go/v15/arrow/memory"
	"golang.org/x/sys/unix"
)

// A pipe that stalls within a record shows the whole ones, and no failure.
func TestStalledPipe(t *testing.T) {
	const warc = "WARC/1.1\r\nWARC-Type: resource\r\nContent-Length: 4\r\n\r\n1234\r\n\r\n"
	var zipped, stream strings.Builder
	z := gzip.NewWriter(&zipped)
	io.WriteString(z, "1234\n1234\n12")
	z.Close()
	schema := arrow.NewSchema([]arrow.Field{{Name: "n", Type: arrow.PrimitiveTypes.Int64}}, nil)
	batch, _, _ := array.RecordFromJSON(memory.DefaultAllocator, schema, strings.NewReader(`[{"n":1234}]`))
	for w, i := ipc.NewWriter(&stream, ipc.WithSchema(schema)), 0; i < 3; i++ {
		w.Write(batch)
	}
	for _, c := range []struct{ format, text string }{
		{Text, "1234\n1234\n12"},
		{Text, zipped.String()},
		{CSV, "a,b\n1,1234\n2,1234\n3,12"},
		{JSON, "{\"n\":1234}\n{\"n\":1234}\n{\"n\":12"},
		{JSON, `[{"n":1234},{"n":1234},{"n":12`},
		{WARC, warc + warc + warc[:len(warc)-6]},
		{Arrow, stream.String()[:stream.Len()-3]},
	} {
		synctest.Test(t, func(t *testing.T) {
			r, w := io.Pipe()
			defer w.Close()
			go io.WriteString(w, c.text)
			in, err := readPipe(t.Context(), Input{Pattern: "-", config: Config{Records: 2}, piped: true}, r)
			if err != nil {
				t.Fatalf("%q: %v", c.text, err)
			}
			got := lines(t, in, 9)
			if in.Format != c.format || in.Rows != 2 || !in.Estimated || in.Failure != "" || len(got) != 2 {
				t.Errorf("%q: %s with %d rows, %q: %s", c.text, in.Format, in.Rows, got, in.Failure)
			}
		})
	}
}

// The records need more than the first spool.
func TestEndlessNamedPipe(t *testing.T) {
	path, line := t.TempDir()+"/a.log", strings.Repeat("a,", 1<<19)+"\n"
	if err := unix.Mkfifo(path, 0o600); err != nil {
		t.Fatal(err)
	}
	written := inBackground(func() (n int, err error) {
		w, err := os.OpenFile(path, os.O_WRONLY, 0)
		for ; err == nil; n++ {
			_, err = w.WriteString(line)
		}
		return n, w.Close()
	})
	in := open(t, path, Config{Records: 10})
	if got, sent := len(lines(t, in, 10)), (<-written).value; got != 10 || sent > 25 || in.JobPattern() != "-" {
		t.Errorf("got %d of %d records, for the pattern %q", got, sent, in.JobPattern())
	}
}
