package lines

import (
	"bytes"
	"io"
	"strings"
	"testing"

	"go.uber.org/goleak"

	"fletch/fault"
	"fletch/format/internal/input/inputtest"
	"fletch/internal/base/diag/faulttest"
	"fletch/internal/base/files/content"
	"fletch/internal/base/files/storagetest"
	"fletch/internal/base/plan"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// atOnce reads immediately instead of in parallel.
func atOnce(read func() (Block, error)) (await, join func() (Block, error)) {
	b, err := read()
	done := func() (Block, error) { return b, err }
	return done, done
}

// read returns the blocks of files, and checks that all memory is returned.
func read(t *testing.T, m *inputtest.Memory, c Config, files ...plan.FileRange) (blocks []Block, err error) {
	t.Helper()
	c.Context, c.Memory, c.Start = t.Context(), m, atOnce
	r := NewReader(files, c)
	for {
		b, err := r.Next()
		if err != nil {
			if err := r.Close(); err != nil || m.Used() != 0 {
				t.Errorf("after Close, %d bytes are held, error %v", m.Used(), err)
			}
			if err == io.EOF {
				err = nil
			}
			return blocks, err
		}
		blocks = append(blocks, b)
	}
}

// FuzzRanges cuts a text anywhere. Its ranges have each line once, and no block has a part of one.
func FuzzRanges(f *testing.F) {
	const text = "ab\n\nc\r\na longer line\nx\nlast"
	for cut := range len(text) + 1 {
		f.Add([]byte(text), uint(cut), uint(cut%7))
	}
	f.Add([]byte("\n\n"), uint(1), uint(3))
	f.Add([]byte{}, uint(0), uint(0))
	f.Fuzz(func(t *testing.T, text []byte, cut, chunk uint) {
		if len(text) > 1000 || bytes.HasPrefix(text, []byte(content.Mark)) {
			return
		}
		first := storagetest.Put("text", text)
		first.Plain = true
		second := first
		first.Length = int64(cut % uint(len(text)+1))
		second.Offset, second.Length = first.Length, first.Size-first.Length
		blocks, err := read(t, inputtest.Ample(), Config{Chunk: int(chunk%100) + 1, MaxLine: 1000}, first, second)
		if err != nil {
			t.Fatal(err)
		}
		var all []byte
		for _, b := range blocks {
			if b.Start != int64(len(all)) || b.Start > 0 && text[b.Start-1] != '\n' || b.In.Offset > b.Start || b.Start >= b.In.Offset+b.In.Length {
				t.Errorf("a block of %+v begins at %d, after %d bytes", b.In, b.Start, len(all))
			}
			all = append(all, b.Text...)
		}
		if !bytes.Equal(all, text) {
			t.Errorf("%q became %q", text, all)
		}
	})
}

func TestLongLine(t *testing.T) {
	const most = 100
	fits := strings.Repeat("x", most) + "\r\n"
	for _, chunk := range []int{1, 10, 1000} {
		blocks, err := read(t, inputtest.Ample(), Config{Chunk: chunk, MaxLine: most}, storagetest.Put("fits", []byte(fits+fits)))
		if err != nil || len(blocks) == 0 {
			t.Errorf("%d blocks, %v", len(blocks), err)
		}
		_, err = read(t, inputtest.Ample(), Config{Chunk: chunk, MaxLine: most}, storagetest.Put("long", []byte("a\n"+strings.Repeat("x", 5000))))
		faulttest.Want(t, err, fault.User, "test://long byte 2: the line is longer than 100 bytes", "--max-line")
	}
}

// TestMemory reads a line that is larger than what the task can have.
func TestMemory(t *testing.T) {
	in := storagetest.Put("large", []byte(strings.Repeat("x", 8<<20)+"\n"))
	c := Config{Chunk: ChunkBytes, MaxLine: MaxLineLimit}
	if blocks, err := read(t, &inputtest.Memory{Limit: 64 << 20, Slow: true}, c, in); err != nil || len(blocks) != 1 {
		t.Errorf("%d blocks, %v", len(blocks), err)
	}
	_, err := read(t, &inputtest.Memory{Limit: 4 << 20}, c, in)
	faulttest.Want(t, err, fault.User, "test://large byte 0: to read the line, ", "--memory")
}

// TestChunks reads from before a range to the end of its file, in chunks that are small however long a line is.
func TestChunks(t *testing.T) {
	text := "a\nb\n" + strings.Repeat("c", 200) + "\nd"
	in := storagetest.Put("chunks", []byte(content.Mark+text))
	in.Plain, in.Length = true, 4
	for from, want := range map[int64]string{0: text, 5: text, 100: (content.Mark + text)[100-BeforeBytes:]} {
		in.Offset = from
		blocks, err := read(t, inputtest.Ample(), Config{Chunk: 8, MaxLine: 10, Chunked: true}, in)
		all := ""
		for _, b := range blocks {
			if all += string(b.Text); len(b.Text) > 16 || b.Range.From != from || b.Range.To != from+4 || string(b.Range.Head) != text {
				t.Errorf("chunk %+v", b)
			}
		}
		if err != nil || all != want {
			t.Errorf("from %d: %q, %v", from, all, err)
		}
	}
}
