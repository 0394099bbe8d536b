package vfs_test

import (
	"errors"
	"os"
	"testing"

	"golang.org/x/sys/unix"

	"fletch/internal/base/sys/disktest"
	"fletch/internal/base/sys/vfs"
)

func TestRefusedRename(t *testing.T) {
	enterTree(t)
	for _, c := range []struct {
		mode  vfs.RenameMode
		errno unix.Errno
		want  error
	}{
		{vfs.NoReplace, unix.EINVAL, errors.ErrUnsupported},
		{vfs.NoReplace, unix.EPERM, errors.ErrUnsupported},
		{vfs.NoReplace, unix.ENOSYS, errors.ErrUnsupported},
		// These may have happened, so they must not be repeated.
		{vfs.NoReplace, unix.EINTR, unix.EINTR},
		{vfs.Exchange, unix.EINTR, unix.EINTR},
	} {
		var err error
		disktest.Refusing(t, c.errno, []uint32{unix.SYS_RENAMEAT2}, func() { err = vfs.Rename("file", "dir", c.mode) })
		if !errors.Is(err, c.want) {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}

func TestAccessWithoutFaccessat2(t *testing.T) {
	enterTree(t)
	for _, errno := range []unix.Errno{unix.ENOSYS, unix.EPERM} {
		disktest.Refusing(t, errno, []uint32{unix.SYS_FACCESSAT2}, func() {
			if read, run := vfs.Access("file", unix.R_OK), vfs.Access("file", unix.X_OK); read != nil || run == nil {
				t.Errorf("%v: reading gives %v, and running %v", errno, read, run)
			}
		})
	}
}

func TestCopyPermissionsWithoutTheGroup(t *testing.T) {
	enterTree(t)
	disktest.Refusing(t, unix.EPERM, []uint32{unix.SYS_FCHOWNAT}, func() {
		if err := vfs.CopyPermissions("dir", "dir/sub"); !errors.Is(err, vfs.ErrGroup) {
			t.Errorf("copied with %v", err)
		}
	})
}

func TestStatEntry(t *testing.T) {
	enterTree(t)
	dir, err := vfs.OpenDir(".")
	must(t, err)
	defer dir.Close()
	for _, name := range []string{"file", "to-file"} {
		want, err := os.Lstat(name)
		must(t, err)
		if size, modified, err := dir.StatEntry(name); size != want.Size() || !modified.Equal(want.ModTime()) {
			t.Errorf("%s: %d, %v, %v", name, size, modified, err)
		}
	}
	if n := testing.AllocsPerRun(10, func() { dir.StatEntry("file") }); n > 1 {
		t.Errorf("%v allocations, want only that of the name for the kernel", n)
	}
}
