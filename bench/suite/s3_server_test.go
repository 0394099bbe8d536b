//go:build integration

package suite

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"
)

// The pieces of a file that is uploaded begin and end with whole lines, and together they are the file.
func TestUploadCutsAtLines(t *testing.T) {
	c := newConfig(t)
	s, err := startS3(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := s.stop(); err != nil {
			t.Error(err)
		}
	}()
	file, err := text(t.Context(), c, 1e6)
	if err != nil {
		t.Fatal(err)
	}
	if err := s.upload(t.Context(), c, file, "small/", "1500"); err != nil {
		t.Fatal(err)
	}
	pieces, err := filepath.Glob(filepath.Join(s.files(), "small", "*", "*.txt"))
	if err != nil || len(pieces) < 1300 || len(pieces) > 1500 {
		t.Fatalf("%d pieces, %v", len(pieces), err)
	}
	var all []byte
	for _, name := range pieces {
		piece, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		if all = append(all, piece...); !bytes.HasSuffix(piece, []byte("\n")) && name != pieces[len(pieces)-1] {
			t.Errorf("%s ends within a line", name)
		}
	}
	want, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(all, want) {
		t.Errorf("the pieces have %d bytes, the file %d", len(all), len(want))
	}
}
