package storage_test

import (
	"context"
	"io"
	"maps"
	"slices"
	"strings"
	"testing"

	"fletch/internal/base/files/listing"
	"fletch/internal/base/files/provider"
	"fletch/storage"
)

// texts is a Provider with the contents of files, by name.
type texts map[string]string

func (p texts) List(context.Context, string) (files []storage.Info, _ error) {
	for _, name := range slices.Sorted(maps.Keys(p)) {
		files = append(files, storage.Info{Name: name, Size: int64(len(p[name]))})
	}
	return files, nil
}

func (p texts) Open(_ context.Context, name string) (storage.File, error) {
	return textFile{strings.NewReader(p[name])}, nil
}

type textFile struct{ *strings.Reader }

func (textFile) Close() error { return nil }

func TestRegisteredProviderIsListedAndRead(t *testing.T) {
	want := texts{"texts://in/a": "one\n", "texts://in/b": "two, three\n"}
	storage.Register("texts", want)
	defer provider.Unregister("texts")

	splits, err := listing.Splits(t.Context(), []string{"texts://in"})
	if err != nil {
		t.Fatal(err)
	}
	got := texts{}
	for _, split := range splits {
		for _, r := range split.Files {
			file, err := storage.OpenRange(t.Context(), r)
			if err != nil {
				t.Fatal(err)
			}
			defer file.Close()
			text, err := io.ReadAll(io.NewSectionReader(file, r.Offset, r.Length))
			if err != nil {
				t.Fatal(err)
			}
			got[r.Path] += string(text)
		}
	}
	if !maps.Equal(got, want) {
		t.Errorf("read %q, want %q", got, want)
	}
}
