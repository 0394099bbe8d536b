package memfs_test

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"
	"pgregory.net/rapid"

	"fletch/internal/base/sys/vfs"
	"fletch/internal/base/sys/vfs/memfs"
	_ "fletch/test/seed"
)

// TestLikeLinux applies the same operations to a real directory and to a Disk.
func TestLikeLinux(t *testing.T) {
	tempDir := t.TempDir
	rapid.Check(t, func(t *rapid.T) {
		linux, fake := newSystem(t, vfs.OS{}, tempDir()), newSystem(t, memfs.New(time.Now).Process(nil), "")
		for range 30 { // rapid's slices are short, and one with a minimum length could not shrink
			for _, s := range rapid.SliceOf(steps).Draw(t, "steps") {
				if got, want := fake.run(s), linux.run(s); got != want {
					t.Fatalf("%+v: got %s, want %s", s, got, want)
				}
			}
		}
		if got, want := tree(t, fake, fake.root), tree(t, linux, linux.root); got != want {
			t.Fatalf("the files are %q, want %q", got, want)
		}
	})
}

// step is an operation with all arguments that it might need.
type step struct {
	Op       string
	Path, To place
	File     int // an index of system.files
	Flag     int
	Mode     vfs.RenameMode
	Text     string
	Size     int
}

// place is a path below the root, or below the stable path of the step's file.
type place struct {
	Name   string
	Stable bool
}

const openFiles = 3

var places = rapid.Custom(func(t *rapid.T) place {
	names := []string{"a", "b", "c", "a/a", "a/b", "b/a", "c/a", "a/a/a", "a/a/b"}
	return place{rapid.SampledFrom(names).Draw(t, "name"), rapid.IntRange(0, 3).Draw(t, "stable") == 3}
})

// ops has the most frequent operations first, because rapid prefers those.
var ops = strings.Fields(`open rename mkdir write lock link read mark marked unlock readat close sync fstat same
statentry readdir info stat slash readlink eval access permissions remove rmdir removeall`)

var flags = []int{
	os.O_RDONLY,
	os.O_RDWR | os.O_CREATE,
	os.O_WRONLY | os.O_CREATE | os.O_TRUNC,
	os.O_RDWR | os.O_APPEND,
	os.O_WRONLY | os.O_CREATE | os.O_EXCL,
	os.O_RDONLY | syscall.O_DIRECTORY | syscall.O_NOFOLLOW,
	os.O_RDONLY | os.O_CREATE,
	os.O_RDONLY | os.O_TRUNC,
}

var renameModes = rapid.SampledFrom([]vfs.RenameMode{vfs.Replace, vfs.NoReplace, vfs.Exchange})

var steps = rapid.Custom(func(t *rapid.T) step {
	return step{
		Op:   rapid.SampledFrom(ops).Draw(t, "op"),
		Path: places.Draw(t, "path"),
		To:   places.Draw(t, "to"),
		File: rapid.IntRange(0, openFiles-1).Draw(t, "file"),
		Flag: rapid.SampledFrom(flags).Draw(t, "flag"),
		Mode: renameModes.Draw(t, "mode"),
		Text: rapid.SampledFrom([]string{"x", "123", ""}).Draw(t, "text"),
		Size: rapid.IntRange(0, 3).Draw(t, "size"),
	}
})

// system is one of the file systems that are compared.
type system struct {
	vfs.FS
	root    string
	files   [openFiles]vfs.File // nil if closed
	listed  [openFiles]bool
	entries []fs.DirEntry // of the last listing
}

func newSystem(t *rapid.T, fsys vfs.FS, root string) *system {
	y := &system{FS: fsys, root: root}
	must(t, y.Mkdir(root+"/a", 0o777), y.Mkdir(root+"/a/a", 0o777))
	t.Cleanup(func() {
		for i := range y.files {
			y.setFile(i, nil)
		}
	})
	return y
}

func (y *system) setFile(i int, f vfs.File) {
	if y.files[i] != nil {
		y.files[i].Close()
	}
	y.files[i], y.listed[i] = f, false
}

func (y *system) path(p place, file int) string {
	if p.Stable && y.files[file] != nil {
		return y.files[file].StablePath() + "/" + p.Name
	}
	return y.root + "/" + p.Name
}

// run returns the outcome of a step.
func (y *system) run(s step) string {
	path, to := y.path(s.Path, s.File), y.path(s.To, s.File)
	switch s.Op {
	case "open":
		f, err := y.OpenFile(path, s.Flag, 0o777)
		if err == nil {
			y.setFile(s.File, f)
		}
		return result(f != nil, err)
	case "mkdir":
		return cause(y.Mkdir(path, 0o777))
	case "link":
		return cause(y.Link(path, to))
	case "rename":
		err := y.Rename(path, to, s.Mode)
		if errors.Is(err, errors.ErrUnsupported) { // vfs.OS takes every EINVAL of NoReplace for that
			err = syscall.EINVAL
		} else if s.Mode == vfs.Replace && errors.Is(err, syscall.EEXIST) { // as on XFS
			err = syscall.ENOTEMPTY
		}
		return cause(err)
	case "remove":
		return cause(y.Remove(path))
	case "rmdir":
		return cause(y.Rmdir(path))
	case "removeall":
		return cause(y.RemoveAll(path))
	case "stat":
		return describe(y.Stat(path)) + describe(y.Lstat(path))
	case "slash":
		return describe(y.Stat(path + "/"))
	case "readlink":
		return result(y.Readlink(path))
	case "eval":
		_, err := y.EvalSymlinks(y.root + "/" + s.Path.Name)
		return cause(err)
	case "access":
		return result(y.IsMountPoint(path), y.Access(path, unix.R_OK))
	case "permissions":
		return cause(y.CopyPermissions(path, to))
	case "info":
		var infos []string
		for _, e := range y.entries {
			infos = append(infos, describe(e.Info()))
		}
		return fmt.Sprint(infos)
	}
	if y.files[s.File] == nil {
		return "no file"
	}
	return y.runOnFile(s, y.files[s.File])
}

func (y *system) runOnFile(s step, f vfs.File) string {
	switch s.Op {
	case "write":
		return result(f.Write([]byte(s.Text)))
	case "read":
		if y.listed[s.File] { // the error would depend on the file system
			return "listed"
		}
		p := make([]byte, s.Size)
		n, err := f.Read(p)
		return result(p[:n], err)
	case "readat":
		p := make([]byte, len(s.Text))
		n, err := f.ReadAt(p, int64(s.Size))
		return result(p[:n], err)
	case "sync":
		return cause(f.Sync())
	case "close":
		y.files[s.File] = nil
		return cause(f.Close()) + cause(f.Close()) + result(f.Write([]byte("x")))
	case "fstat":
		return describe(f.Stat())
	case "same":
		a, errA := f.Stat()
		b, errB := y.Stat(y.path(s.Path, s.File))
		return fmt.Sprint(errA == nil && errB == nil && vfs.SameFile(a, b))
	case "statentry":
		size, _, err := f.StatEntry(s.Path.Name)
		info, missing := y.Stat(f.StablePath() + "/" + s.Path.Name)
		return result(missing == nil && info.Size() == size, err)
	case "readdir":
		return y.list(s, f)
	case "lock":
		return result(f.TryLock())
	case "unlock":
		return cause(f.Unlock())
	case "mark":
		f.Mark()
		return ""
	case "marked":
		return fmt.Sprint(f.Marked())
	}
	panic(s.Op)
}

// list reads an open directory only once, because it is unspecified whether later changes are seen.
func (y *system) list(s step, f vfs.File) string {
	if y.listed[s.File] {
		return "listed"
	}
	y.listed[s.File] = true
	all, err := f.ReadDir(s.Size)
	first := len(all)
	for s.Size > 0 && err == nil {
		var more []fs.DirEntry
		more, err = f.ReadDir(s.Size)
		all = append(all, more...)
	}
	slices.SortFunc(all, func(a, b fs.DirEntry) int { return strings.Compare(a.Name(), b.Name()) })
	isStable := func(prefix string) bool { return strings.HasPrefix(f.Name(), prefix) }
	if !slices.ContainsFunc([]string{"/proc/", "/(open directory)/", "/."}, isStable) { // stable paths expire
		y.entries = all
	}
	var names []string
	for _, e := range all {
		names = append(names, fs.FormatDirEntry(e))
	}
	return result(fmt.Sprint(first, names), err)
}

// cause returns an error's text without its paths.
func cause(err error) string {
	if errors.Is(err, io.EOF) { // it must not be wrapped
		return err.Error()
	}
	for errors.Unwrap(err) != nil {
		err = errors.Unwrap(err)
	}
	return fmt.Sprint(err)
}

func result[T any](value T, err error) string { return fmt.Sprintf("(%v, %s)", value, cause(err)) }

func describe(info fs.FileInfo, err error) string {
	switch {
	case err != nil:
		return cause(err)
	case info.IsDir():
		return info.Name() + "/"
	}
	return fmt.Sprint(info.Name(), ":", info.Size())
}
