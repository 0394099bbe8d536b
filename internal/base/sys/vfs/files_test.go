package vfs_test

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"syscall"
	"testing"
	"time"

	"fletch/internal/base/sys/platform"
	"fletch/internal/base/sys/vfs"
	"fletch/internal/base/sys/vfs/memfs"
)

func must(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// enterTree changes to a new directory with an entry of each kind.
func enterTree(t *testing.T) {
	t.Chdir(t.TempDir())
	must(t, os.MkdirAll("dir/sub", 0o777), os.WriteFile("file", []byte("content"), 0o666))
	must(t, syscall.Mkfifo("pipe", 0o666))
	must(t, os.Symlink("dir/sub", "to-dir"), os.Symlink("file", "to-file"), os.Symlink("nowhere", "dangling"))
}

var paths = []string{
	"", ".", "dir", "file", "pipe", "to-dir", "to-file", "dangling",
	"new", "new//a/b/", "new/.", "new/../a", "file/a/b", "dangling/a", "to-dir/../new/a",
}

func TestMkdirAll(t *testing.T) {
	for _, path := range paths {
		outcome := func(mkdirAll func(string, fs.FileMode) error) string {
			enterTree(t)
			text := fmt.Sprintln(mkdirAll(path, 0o700))
			must(t, fs.WalkDir(os.DirFS("."), ".", func(name string, _ fs.DirEntry, _ error) error {
				info, err := os.Lstat(name)
				must(t, err)
				text += fmt.Sprintln(name, info.Mode())
				return nil
			}))
			return text
		}
		if got, want := outcome(vfs.MkdirAll), outcome(os.MkdirAll); got != want {
			t.Errorf("%q: got %s\nwant %s", path, got, want)
		}
	}
}

func TestMkdirAllAfterAFasterProcess(t *testing.T) {
	disk := memfs.New(time.Now)
	defer vfs.Use(disk.Process(func(c memfs.Call, perform func() error) error {
		if c.Name == "mkdir" {
			must(t, disk.Process(nil).Mkdir(c.Path, 0o777))
		}
		return perform()
	}))()
	must(t, vfs.MkdirAll("/a/b", 0o777))
}

func TestReadDir(t *testing.T) {
	enterTree(t)
	for _, path := range paths {
		if got, want := fmt.Sprint(vfs.ReadDir(path)), fmt.Sprint(os.ReadDir(path)); got != want {
			t.Errorf("%q: got %s, want %s", path, got, want)
		}
	}
}

func TestOpenChecksTheKind(t *testing.T) {
	enterTree(t)
	for kind, open := range map[string]func(string) (vfs.File, error){"file": vfs.OpenRegular, "dir": vfs.OpenDir} {
		for _, path := range []string{"dir", "file", "pipe", "to-dir", "to-file", "missing"} {
			f, err := open(path)
			if want := path == kind; (err == nil) != want || (f != nil) != want {
				t.Errorf("%s as a %s: %v, %v", path, kind, f, err)
			} else if want {
				must(t, f.Close())
			}
		}
	}
}

func TestWriteFileAndReadRegular(t *testing.T) {
	enterTree(t)
	for _, path := range []string{"file", "new"} {
		must(t, vfs.WriteFile(path, []byte("abc"), 0o666))
		for limit, want := range map[int64]string{2: "ab", 100: "abc"} {
			if got, err := vfs.ReadRegular(path, limit); string(got) != want || err != nil {
				t.Errorf("%d bytes of %s: %q, %v", limit, path, got, err)
			}
		}
	}
	if _, err := vfs.ReadRegular("to-file", 100); err == nil {
		t.Error("a link was followed")
	}
	if got, err := vfs.ReadRegular("/proc/self/stat", 10); platform.Linux && len(got) != 10 {
		t.Errorf("a file that reports no size has %q, %v", got, err)
	}
}

func TestSameFile(t *testing.T) {
	enterTree(t)
	must(t, vfs.Link("file", "hard"))
	for path, want := range map[string]bool{"hard": true, "to-file": false, "dir": false} {
		a, errA := vfs.Stat("to-file")
		b, errB := vfs.Lstat(path)
		must(t, errA, errB)
		if vfs.SameFile(a, b) != want {
			t.Errorf("%s is the file: %t", path, !want)
		}
	}
}

func TestIsLinkless(t *testing.T) {
	for cause, want := range map[error]bool{
		syscall.EPERM: true, syscall.EXDEV: true, syscall.EMLINK: true, syscall.ENOTSUP: true, syscall.ENOSYS: true,
		syscall.EEXIST: false, syscall.ENOENT: false, syscall.ENOSPC: false,
	} {
		if vfs.IsLinkless(&os.LinkError{Err: cause}) != want {
			t.Errorf("%v: got %t", cause, !want)
		}
	}
}

func TestUse(t *testing.T) {
	dir := t.TempDir()
	want := func(visible bool) {
		t.Helper()
		if _, err := vfs.Stat(dir); (err == nil) != visible {
			t.Errorf("the real directory is visible: %t", !visible)
		}
	}
	restoreOuter := vfs.Use(memfs.New(time.Now).Process(nil))
	want(false)
	restoreInner := vfs.Use(vfs.OS{})
	want(true)
	restoreInner()
	want(false)
	restoreOuter()
	want(true)
}
