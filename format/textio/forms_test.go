package textio

import (
	"bytes"
	"compress/zlib"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/encoding/unicode/utf32"

	"fletch/fault"
	"fletch/format/internal/input/inputtest"
	"fletch/internal/base/diag/faulttest"
	"fletch/internal/base/files/storagetest"
	"fletch/internal/base/plan"
)

// The output of xz and bzip2 for "oak elm\noak\n".
const (
	xzTrees    = "/Td6WFoAAATm1rRGAgAhARYAAAB0L+WjAQALb2FrIGVsbQpvYWsKALv7kv+98jUgAAEkDKYY2NgftvN9AQAAAAAEWVo="
	bzip2Trees = "QlpoOTFBWSZTWYUB/pcAAAXRAAAQQAAiDqAAMQwIEoGI0Q5DkPF3JFOFCQhQH+lw"
)

func unbase64(t *testing.T, text string) string {
	t.Helper()
	b, err := base64.StdEncoding.DecodeString(text)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

func readTexts(t *testing.T, in ...plan.FileRange) ([]string, error) {
	t.Helper()
	lines, err := readAll(t, newReader(context.Background(), in, 1<<20, inputtest.Ample(), now))
	texts := make([]string, len(lines))
	for i := range lines {
		texts[i] = lines[i].text
	}
	return texts, err
}

// A text is the same however it is stored, and whatever the file's name is.
func TestForms(t *testing.T) {
	utf16 := func(e unicode.Endianness, policy unicode.BOMPolicy, text string) string {
		out, err := unicode.UTF16(e, policy).NewEncoder().String(text)
		if err != nil {
			t.Fatal(err)
		}
		return out
	}
	utf32LE, err := utf32.UTF32(utf32.LittleEndian, utf32.UseBOM).NewEncoder().String("oak elm\noak\n")
	if err != nil {
		t.Fatal(err)
	}
	const text = "oak elm\noak\n"
	gz := func(text string) string { return string(storagetest.Zip(t, ".gz", []byte(text))) }
	bz := unbase64(t, bzip2Trees)
	deflate := func(text string) string {
		var out bytes.Buffer
		w := zlib.NewWriter(&out)
		_, err := w.Write([]byte(text))
		if err := errors.Join(err, w.Close()); err != nil {
			t.Fatal(err)
		}
		return out.String()
	}
	for name, content := range map[string]string{
		"plain.txt":             text,
		"plain.txt.gz":          text,
		"windows.txt":           "oak elm\r\noak\r\n",
		"mark.txt":              "\ufeff" + text,
		"marks.txt":             "\ufeffoak elm\n\ufeffoak\n",
		"returns.txt":           "oak elm\roak\r",
		"returns and more.txt":  "oak elm\roak",
		"marked returns.txt":    "\ufeffoak elm\roak\r",
		"utf-16le.txt":          utf16(unicode.LittleEndian, unicode.UseBOM, text),
		"utf-16be.txt":          utf16(unicode.BigEndian, unicode.UseBOM, "oak elm\r\noak\r\n"),
		"utf-16be, returns.txt": utf16(unicode.BigEndian, unicode.UseBOM, "oak elm\roak\r"),
		"marks in utf-16.txt":   utf16(unicode.LittleEndian, unicode.UseBOM, "oak elm\n\ufeffoak\n"),
		"utf-32.txt":            utf32LE,
		"no suffix":             gz(text),
		"UPPER.TXT.GZ":          gz(text),
		"padded.gz":             gz(text) + strings.Repeat("\x00", 512),
		"much padded.gz":        gz(text) + strings.Repeat("\x00", 300_000),
		"garbage.gz":            gz(text) + "left by a longer file",
		"two members.gz":        gz("oak elm\n") + gz("oak\n"),
		"marked.gz":             gz("\ufeff" + text),
		"returns.gz":            gz("oak elm\roak\r"),
		"utf-16.gz":             gz(utf16(unicode.LittleEndian, unicode.UseBOM, text)),
		"trees.zst":             string(storagetest.Zip(t, ".zst", []byte(text))),
		"trees.bz2":             bz,
		"padded.bz2":            bz + "\x00\x00\x00",
		"a newline after.bz2":   bz + "\n",
		"part-00000.deflate":    deflate("oak elm\n") + deflate("oak\n") + deflate(""),
		"trees.xz":              unbase64(t, xzTrees),
		"trees.xz.txt":          unbase64(t, xzTrees),
	} {
		got, err := readTexts(t, storagetest.Put(name, []byte(content)))
		if err != nil || !slices.Equal(got, []string{"oak elm", "oak"}) {
			t.Errorf("%s: %q, %v", name, got, err)
		}
	}
	both := storagetest.Put("two.bz2", []byte(bz+bz))
	if got, err := readTexts(t, both); err != nil || len(got) != 4 {
		t.Errorf("two streams of bzip2: %q, %v", got, err)
	}
}

func TestLinesAppendedToCompressedFile(t *testing.T) {
	in := storagetest.Put("appended.gz", append(storagetest.Zip(t, ".gz", []byte("oak\n")), "elm\nash\n"...))
	if got, err := readTexts(t, in); !strings.Contains(fmt.Sprint(err), "lines of text follow") {
		t.Errorf("got %q, %v", got, err)
	}
}

func TestNoText(t *testing.T) {
	zip := "PK\x03\x04\x14\x00\x00\x00"
	for name, c := range map[string]struct{ content, words string }{
		"towns.csv":     {zip, "is a zip archive"},
		"towns.txt.gz":  {string(storagetest.Zip(t, ".gz", []byte(zip))), "is compressed and holds a zip archive"},
		"twice.gz":      {string(storagetest.Zip(t, ".gz", storagetest.Zip(t, ".gz", []byte("oak")))), "another compressed file"},
		"towns.snappy":  {"\x00\x00\x00\x08\x00\x00\x00\x0a\x08\x1coak elm\n", "compressed by snappy"},
		"towns.parquet": {"PAR1\x15\x04\x15\x10", "is a Parquet file"},
	} {
		in := storagetest.Put(name, []byte(c.content))
		_, err := readTexts(t, in)
		faulttest.Want(t, err, fault.Permanent, in.Path, c.words)
	}
}

// Lines may end in \r\n or \r where one of the buffers that convert a text with \r ends.
func TestReturnsAtAnyPlace(t *testing.T) {
	for n := range 6 {
		var text strings.Builder
		var want []string
		text.WriteString(strings.Repeat("-", n))
		for i := range 100_000 {
			fmt.Fprintf(&text, "%d", i)
			text.WriteString([]string{"\r", "\r", "\r\n"}[min(i/40_000, 2)]) // the first \n is after the examined beginning
			want = append(want, fmt.Sprint(i))
		}
		want[0] = strings.Repeat("-", n) + want[0]
		got, err := readTexts(t, storagetest.Put("returns", []byte(text.String())))
		if err != nil || !slices.Equal(got, want) {
			t.Fatalf("%d lines, want %d: %v", len(got), len(want), err)
		}
	}
}

// A sample may contain files that were not examined before. If such a text can only be read from its beginning, the
// sample still gets whole lines.
func TestRangesOfUnknownFiles(t *testing.T) {
	text := string(sample())
	for name, content := range map[string]string{
		"plain.txt":   text,
		"returns.txt": strings.ReplaceAll(text, "\n", "\r"),
		"packed.txt":  string(storagetest.Zip(t, ".zst", []byte(text))),
	} {
		part := storagetest.Put(name, []byte(content))
		part.Offset, part.Length = part.Size/2, 1000
		got, err := readTexts(t, part)
		if err != nil || len(got) < 10 {
			t.Errorf("%s: %d lines, %v", name, len(got), err)
		}
		for _, line := range got {
			if !strings.Contains(text, line+"\n") || !strings.HasSuffix(line, " of forty thousand") {
				t.Errorf("%s: %q", name, line)
			}
		}
	}
}

// A program may have written half a line when a job is submitted that reads its log.
func TestFileThatGrows(t *testing.T) {
	for listed, want := range map[string][]string{"oak\nel": {"oak", "elm"}, "oak\n": {"oak"}, "oak\nelm\na": {"oak", "elm", "ash"}} {
		in := storagetest.Put("log", []byte(listed))
		storagetest.Put("log", []byte("oak\nelm\nash"))
		if got, err := readTexts(t, in); err != nil || !slices.Equal(got, want) {
			t.Errorf("listed as %q: %q, %v", listed, got, err)
		}
	}
}

// Files that are converted also end with a whole line.
func TestFileOfAnotherFormGrows(t *testing.T) {
	utf16, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String("oak\r\nelm\r\nash\r\n")
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		text  string
		lines []int // the offsets of their ends
	}{"utf-16": {utf16, []int{12, 22, 32}}, "returns": {"oak\relm\rash\r", []int{4, 8, 12}}} {
		for listed := 5; listed <= len(c.text); listed++ {
			in := storagetest.Put(name, []byte(c.text[:listed]))
			storagetest.Put(name, []byte(c.text))
			ended, _ := slices.BinarySearch(c.lines, listed)
			got, err := readTexts(t, in)
			if err != nil || !slices.Equal(got, []string{"oak", "elm", "ash"}[:ended+1]) {
				t.Errorf("%s, listed with %d bytes: %q, %v", name, listed, got, err)
			}
		}
	}
}
