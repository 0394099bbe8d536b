package released

import (
	"archive/tar"
	"compress/gzip"
	"errors"
	"io"
	"iter"
	"maps"
	"os"
	"path"
	"slices"
	"testing"
)

// manual has the files of testdata/manual.tar.gz, by their paths in the release.
type manual map[string]string

// readManual returns the release's files after the upgrade steps.
func readManual(t *testing.T) manual {
	t.Helper()
	file, err := os.Open("testdata/manual.tar.gz")
	must(t, err)
	defer file.Close()
	unzipped, err := gzip.NewReader(file)
	must(t, err)
	files := manual{}
	for archive := tar.NewReader(unzipped); ; {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		must(t, err)
		text, err := io.ReadAll(archive)
		must(t, err)
		if header.Typeflag == tar.TypeReg {
			files[header.Name] = string(text)
		}
	}
	files.upgrade(t)
	return files
}

// with yields the paths and texts of the files that have one of some extensions, in the order of their paths.
func (m manual) with(extensions ...string) iter.Seq2[string, string] {
	return func(yield func(string, string) bool) {
		for _, name := range slices.Sorted(maps.Keys(m)) {
			if slices.Contains(extensions, path.Ext(name)) && !yield(name, m[name]) {
				return
			}
		}
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
