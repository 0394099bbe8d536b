package jobfiles

import (
	"archive/tar"
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"fletch/internal/cluster/plugins"
)

func must(t testing.TB, errs ...error) {
	t.Helper()
	for _, err := range errs {
		if err != nil {
			t.Fatal(err)
		}
	}
}

func packed(t *testing.T, names ...string) []byte {
	t.Helper()
	l, err := Find(names)
	var b bytes.Buffer
	must(t, err, l.Pack(t.Context(), &b))
	return b.Bytes()
}

func TestRoundTrip(t *testing.T) {
	outside := t.TempDir()
	t.Chdir(t.TempDir())
	must(t, os.MkdirAll("model/empty", 0o700), os.Mkdir("bin", 0o700), os.WriteFile("bin/run", []byte("run"), 0o700), os.WriteFile("bin/other", nil, 0o600),
		os.WriteFile(outside+"/blob", []byte("weights"), 0o600), os.Symlink(outside+"/blob", "model/weights\xff"))
	archive := packed(t, "model/", "./bin/run")
	must(t, os.Chtimes("bin/run", time.Time{}, time.Unix(5, 0)))
	if !bytes.Equal(archive, packed(t, "bin/run", "model", "model/empty")) {
		t.Error("the same files give another archive")
	}
	dir := t.TempDir()
	top, err := Unpack(t.Context(), bytes.NewReader(archive), dir)
	have := fmt.Sprint(top)
	must(t, err, filepath.Walk(dir, func(path string, info fs.FileInfo, err error) error {
		text, _ := os.ReadFile(path) // a directory has none
		have += fmt.Sprintf(" %s:%.4v:%s", path[len(dir):], info.Mode(), text)
		return err
	}))
	if want := "map[bin:true model:true] :drwx: /bin:drwx: /bin/run:-r-x:run /model:drwx: /model/empty:drwx: /model/weights\xff:-r--:weights"; have != want {
		t.Errorf("have %s\nwant %s", have, want)
	}
}

func TestFindRefuses(t *testing.T) {
	t.Chdir(t.TempDir())
	must(t, os.Mkdir("loop", 0o700), os.Symlink(".", "loop/again"), unix.Mkfifo("pipe", 0o600), os.WriteFile("large", nil, 0o600), os.Truncate("large", MaxBytes+1))
	for name, want := range map[string]string{
		"../x": "not a relative name", "/x": "not a relative name", "": "not a relative name", "missing": "no such file",
		"loop": "too many levels", "pipe": "neither a regular file", "large": "1 GiB",
	} {
		if _, err := Find([]string{name}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v", name, err)
		}
	}
}

// TestLargestFiles packs files of exactly the size that users are promised, and offers an archive of that size to a store.
func TestLargestFiles(t *testing.T) {
	t.Chdir(t.TempDir())
	must(t, os.WriteFile("large", nil, 0o600), os.Truncate("large", MaxBytes))
	l, err := Find([]string{"large"})
	counted := &limited{ctx: t.Context(), to: io.Discard, left: 2 * MaxBytes}
	must(t, err, l.Pack(t.Context(), counted))
	store, err := plugins.NewCache("store")
	must(t, err)
	if err := store.Put(t.Context(), strings.Repeat("0", 64), 2*MaxBytes-counted.left, strings.NewReader("")); !errors.Is(err, plugins.ErrDamaged) {
		t.Errorf("the store has not asked for the content: %v", err)
	}
}

// headers returns an archive whose files have no content.
func headers(t testing.TB, all ...tar.Header) []byte {
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	for i := range all {
		must(t, w.WriteHeader(&all[i]))
	}
	return b.Bytes()
}

func TestUnpackRefuses(t *testing.T) {
	many := make([]tar.Header, maxEntries+1)
	for i := range many {
		many[i] = tar.Header{Name: "d", Typeflag: tar.TypeDir}
	}
	for i, test := range []struct {
		want    string
		archive []tar.Header
	}{
		{"not a relative name", []tar.Header{{Name: "../x"}}},
		{"not a relative name", []tar.Header{{Name: "a/../x"}}},
		{"not a relative name", []tar.Header{{Name: t.TempDir() + "/x"}}},
		{"not a relative name", []tar.Header{{Name: strings.Repeat("a/", maxDepth) + "x"}}},
		{"neither a regular file", []tar.Header{{Name: "x", Typeflag: tar.TypeSymlink, Linkname: ".."}}},
		{"neither a regular file", []tar.Header{{Name: "x"}, {Name: "y", Typeflag: tar.TypeLink, Linkname: "x"}}},
		{"file exists", []tar.Header{{Name: "x"}, {Name: "x"}}},
		{"1 GiB", []tar.Header{{Name: "x", Size: MaxBytes + 1}}},
		{"unexpected EOF", []tar.Header{{Name: "x", Size: 5}}},
		{"10000 files", many},
	} {
		if _, err := Unpack(t.Context(), bytes.NewReader(headers(t, test.archive...)), t.TempDir()); err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("archive %d: %v", i, err)
		}
	}
}

// FuzzUnpack checks that nothing appears beside the directory, and nothing in it but directories and read-only files.
func FuzzUnpack(f *testing.F) {
	f.Add(headers(f, tar.Header{Name: "d", Typeflag: tar.TypeDir}, tar.Header{Name: "d/x", Mode: 0o4777}, tar.Header{Name: "../y"}))
	f.Fuzz(func(t *testing.T, archive []byte) {
		outer := t.TempDir()
		must(t, os.Mkdir(outer+"/dir", 0o700))
		_, _ = Unpack(t.Context(), bytes.NewReader(archive), outer+"/dir") // most archives are invalid
		must(t, filepath.Walk(outer, func(path string, info fs.FileInfo, err error) error {
			if err == nil && path != outer && (!strings.HasPrefix(path+"/", outer+"/dir/") || !info.IsDir() && info.Mode()&^0o555 != 0) {
				t.Errorf("%s has mode %v", path, info.Mode())
			}
			return nil
		}))
	})
}
