package durable

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"fletch/internal/base/sys/disktest"
)

type value struct{ ID, Note string }

func TestReplaces(t *testing.T) {
	path := filepath.Join(t.TempDir(), "value")
	var have value
	if err := Read(path, &have); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("nothing is read with: %v", err)
	}
	for _, want := range []value{{"a", "two\nlines"}, {"b", ""}} {
		if err := errors.Join(Write(path, want), Read(path, &have)); err != nil || have != want {
			t.Errorf("%+v has become %+v: %v", want, have, err)
		}
	}
}

func TestEveryFlippedBitAndCutIsFound(t *testing.T) {
	path := filepath.Join(t.TempDir(), "value")
	if err := Write(path, value{"a", "b"}); err != nil {
		t.Fatal(err)
	}
	whole, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	damaged := func(what string, at int, content []byte) {
		if err := os.WriteFile(path, content, 0o600); err != nil {
			t.Fatal(err)
		}
		if err := Read(path, new(value)); !errors.Is(err, ErrDamaged) {
			t.Errorf("%s %d of %d: %v", what, at, len(whole), err)
		}
	}
	for i := range 8 * len(whole) {
		flipped := bytes.Clone(whole)
		flipped[i/8] ^= 1 << (i % 8)
		damaged("flipped bit", i, flipped)
	}
	for n := range whole {
		damaged("cut at byte", n, whole[:n])
	}
	damaged("a byte more than", len(whole), append(whole, '\n'))
}

func TestIsSynced(t *testing.T) {
	disktest.Syncs(t, func(dir string) error { return Write(filepath.Join(dir, "value"), value{}) }, "value.tmp", ".")
}
