package provider

import (
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"fletch/internal/base/files/content"
	"fletch/internal/base/files/readnotes"
	"fletch/internal/base/plan"
)

func TestOpenRangeCountsBytesAndRefusesPointers(t *testing.T) {
	pointer := "version https://git-lfs.github.com/spec/v1\noid sha256:" + strings.Repeat("a", 64) + "\nsize 12345\n"
	for text, refused := range map[string]bool{
		pointer: true, "/annex/objects/SHA256E-s12--5e5e.csv\n": true,
		"version 2 of the text\n": false, strings.Repeat("x", content.MaxPointerBytes+1): false,
	} {
		path, size := filepath.Join(t.TempDir(), "a.txt"), int64(len(text))
		must(t, os.WriteFile(path, []byte(text), 0o600))
		for _, length := range []int64{size, 4} {
			var read atomic.Int64
			f, err := OpenRange(readnotes.CountBytes(t.Context(), &read), plan.FileRange{Path: path, Length: size, Size: size})
			must(t, err)
			n, err := f.ReadAt(make([]byte, length), 0)
			if (err != nil) != refused || (n == 0) != refused || read.Load() != length {
				t.Errorf("%.20q: read %d of %d bytes and counted %d: %v", text, n, length, read.Load(), err)
			}
			must(t, f.Close())
		}
	}
}
