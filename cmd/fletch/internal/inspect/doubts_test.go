package inspect

import (
	"compress/gzip"
	"fmt"
	"io"
	"strings"
	"testing"
)

func TestPointers(t *testing.T) {
	t.Chdir(t.TempDir())
	pointer := "version https://git-lfs.github.com/spec/v1\noid sha256:" + strings.Repeat("5e", 32) + "\nsize 1234\n"
	for _, name := range []string{"a.csv", "a.jsonl.zst", "a.warc", "a.arrow"} {
		write(t, name, pointer)
		if _, err := Open(t.Context(), name, Config{}); !strings.Contains(fmt.Sprint(err), "git lfs pull") {
			t.Errorf("%s: %v", name, err)
		}
		if _, err := Open(t.Context(), name, Config{Format: Text}); !strings.Contains(fmt.Sprint(err), "git lfs pull") {
			t.Errorf("%s as text: %v", name, err)
		}
	}
}

func TestWrongChecksum(t *testing.T) {
	t.Chdir(t.TempDir())
	for rows, want := range map[int]string{20: "may be garbled", 2000: "its end was not checked"} {
		var file strings.Builder
		w, _ := gzip.NewWriterLevel(&file, gzip.NoCompression)
		io.WriteString(w, "{}\n{ }\n"+strings.Repeat(`{"a":"`+strings.Repeat("x", 1000)+"\"}\n", rows))
		w.Close()
		write(t, "a.jsonl", strings.Replace(file.String(), "{ }", "{!}", 1))
		if _, note, err := open(t, "a.jsonl", Config{}).Head(t.Context(), 5); !strings.Contains(note, want) {
			t.Errorf("got %q, %v; want %q", note, err, want)
		}
	}
}
