package tablecheck_test

import (
	"context"
	"errors"
	"strings"
	"testing"

	"fletch/internal/base/files/tablecheck"
)

// List implements tablecheck.Tree.
func (f files) List(_ context.Context, prefix string, _ int) (found []tablecheck.File, more bool, err error) {
	for name, text := range f {
		if strings.HasPrefix(name, prefix) {
			found = append(found, tablecheck.File{Name: name, Size: int64(len(text))})
		}
	}
	return found, false, nil
}

// Walk implements tablecheck.Tree.
func (f files) Walk(ctx context.Context, dir string, enough int) ([]tablecheck.File, bool, error) {
	return f.List(ctx, dir, enough)
}

// Read implements tablecheck.Tree.
func (f files) Read(_ context.Context, file tablecheck.File) ([]byte, error) {
	return []byte(f[file.Name]), nil
}

// FuzzMetadata gives each format any file of metadata. The table is then accepted or refused, and nothing else happens.
func FuzzMetadata(f *testing.F) {
	f.Add(commit(0), protocol+schema("v")+add("a.parquet")+remove("b%20"))
	f.Add(version(1), metadata(1))
	f.Add("metadata/v1.gz.metadata.json", gzipped(metadata(1)))
	f.Add("_spark_metadata/9.compact", batch("a.parquet", "p=1/b"))
	f.Fuzz(func(t *testing.T, name, text string) {
		c := tablecheck.Checker{Tree: oneFile.with(files{name: text}).below("/t/")}
		_, err := c.Check(t.Context(), &tablecheck.Input{
			Files: []tablecheck.File{{Name: "/t/a.parquet", Size: 1}}, Dir: "/t/", Has: func(string) (bool, bool) { return true, true },
		})
		if _, refused := errors.AsType[*tablecheck.Error](err); err != nil && !refused {
			t.Error(err)
		}
	})
}
