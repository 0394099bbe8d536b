package storage

import (
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"fletch/engine/plan"
	"fletch/internal/files/readnotes"
	"fletch/storage/content"
)

func TestOpenRangeCountsBytesAndDoubtsPointers(t *testing.T) {
	pointer := "version https://git-lfs.github.com/spec/v1\noid sha256:" + strings.Repeat("a", 64) + "\nsize 12345\n"
	for text, wantDoubt := range map[string]bool{pointer: true, strings.Repeat("x", content.MaxPointerBytes+1): false} {
		path, size := filepath.Join(t.TempDir(), "a.txt"), int64(len(text))
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		var read atomic.Int64
		doubted := false
		ctx := readnotes.WatchDoubts(readnotes.CountBytes(t.Context(), &read), func(error) { doubted = true })
		f, err := OpenRange(ctx, plan.FileRange{Path: path, Length: size, Size: size})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := f.ReadAt(make([]byte, size), 0); err != nil || read.Load() != size || doubted != wantDoubt {
			t.Errorf("%d bytes: counted %d, doubt %t (want %t), error %v", size, read.Load(), doubted, wantDoubt, err)
		}
		if err := f.Close(); err != nil {
			t.Error(err)
		}
	}
}
