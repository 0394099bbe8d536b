package source_test

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"golang.org/x/text/encoding/ianaindex"

	"fletch/engine"
	"fletch/fault"
	"fletch/format/csvio"
	"fletch/format/jsonio"
	"fletch/format/parquetio"
	"fletch/format/source"
	"fletch/format/textio"
	"fletch/internal/base/diag/faulttest"
	"fletch/internal/base/files/storagetest"
	"fletch/local"
)

// textFormats write and read the same strings in each format of text.
var textFormats = map[string]struct {
	header, line string
	read         func(*engine.Job, source.Option) engine.Dataset[string]
}{
	"text": {"", "%s\n", func(job *engine.Job, o source.Option) engine.Dataset[string] {
		return textio.ReadWith(job, "in", o)
	}},
	"CSV": {"n|value\n", "1|%s\n", func(job *engine.Job, o source.Option) engine.Dataset[string] {
		return csvio.Read[string](job, "in", o)
	}},
	"JSON": {"", "\"%s\"\n", func(job *engine.Job, o source.Option) engine.Dataset[string] {
		return jsonio.ReadWith[string](job, "in", o)
	}},
}

func encoded(t *testing.T, name, text string) []byte {
	t.Helper()
	e, err := ianaindex.IANA.Encoding(name)
	if err != nil {
		t.Fatal(err)
	}
	data, err := e.NewEncoder().Bytes([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return data
}

// readAs reads a file in a format, in small splits.
func readAs(t *testing.T, format string, data []byte, option source.Option) ([]string, error) {
	t.Helper()
	t.Chdir(t.TempDir())
	if err := os.WriteFile("in", data, 0o600); err != nil {
		t.Fatal(err)
	}
	records := textFormats[format].read(engine.NewJob("encoding"), option)
	return local.CollectWith(t.Context(), records, local.Config{SplitBytes: 4 << 10})
}

func TestEncoding(t *testing.T) {
	for name, word := range map[string]string{
		"windows-1252": "Müller €",
		"shift_jis":    "ポ表", // the second bytes are | and \
		"IBM037":       "Müller",
		"utf-16le":     "Москва \ufffd 😀",
		"UTF-16BE":     "上海",
	} {
		for format, f := range textFormats {
			var want []string
			text := f.header
			for i := range 1000 {
				want = append(want, fmt.Sprint(word, i))
				text += fmt.Sprintf(f.line, want[i])
			}
			for stored, data := range map[string][]byte{
				"plain":              encoded(t, name, text),
				"compressed":         storagetest.Zip(t, ".gz", encoded(t, name, text)),
				"marked as UTF-8":    []byte("\ufeff" + text),
				"marked as UTF-16BE": encoded(t, "utf-16", text),
			} {
				got, err := readAs(t, format, data, source.Encoding(name))
				if err != nil || !slices.Equal(got, want) {
					t.Errorf("%s in %s, %s: %d records, %q, %v", format, name, stored, len(got), got[:min(len(got), 2)], err)
				}
			}
		}
	}
}

func TestUTF16WithoutMark(t *testing.T) {
	for format, f := range textFormats {
		data := encoded(t, "utf-16le", f.header+fmt.Sprintf(f.line, "Zoë"))
		for _, option := range []source.Option{nil, source.Encoding("utf-16")} {
			for _, data := range [][]byte{data, storagetest.Zip(t, ".gz", data)} {
				_, err := readAs(t, format, data, option)
				faulttest.Want(t, err, fault.Permanent, `source.Encoding("utf-16le")`)
			}
		}
	}
}

func TestBytesPassUnchanged(t *testing.T) {
	for line, option := range map[string]source.Option{
		"M\xfcller\x00":       nil,
		"a\x00b\x00c\x00\xff": source.Encoding("utf-8"),
	} {
		if got, err := readAs(t, "text", []byte(line+"\n"), option); err != nil || !slices.Equal(got, []string{line}) {
			t.Errorf("%q became %q, %v", line, got, err)
		}
	}
}

// A decoder of x/text would replace these bytes.
func TestBytesThatAreNoCharacter(t *testing.T) {
	for name, bad := range map[string]string{"windows-1252": "\x81", "shift_jis": "\x81 ", "utf-16le": "\x00\xd8"} {
		for format, f := range textFormats {
			before, after, _ := strings.Cut(f.header+f.line, "%s")
			data := slices.Concat(encoded(t, name, before), []byte(bad), encoded(t, name, after))
			_, err := readAs(t, format, data, source.Encoding(name))
			faulttest.Want(t, err, fault.User, "no character", "source.Encoding")
		}
	}
}

func TestEncodingMistakes(t *testing.T) {
	for want, read := range map[string]func(*engine.Job){
		`knows no encoding "ansi"`:     func(job *engine.Job) { textio.ReadWith(job, "in", source.Encoding("ansi")) },
		`"utf-8", "windows-1252"`:      func(job *engine.Job) { textio.ReadWith(job, "in", source.Encoding("utf8")) },
		"parquetio.Read reads no text": func(job *engine.Job) { parquetio.Read[string](job, "in", source.Encoding("latin1")) },
	} {
		job := engine.NewJob("mistake")
		if read(job); job.Err() == nil || !strings.Contains(job.Err().Error(), want) {
			t.Errorf("got %v, want %s", job.Err(), want)
		}
	}
}
