package memfs_test

import (
	"errors"
	"io/fs"
	"os"
	"slices"
	"syscall"
	"testing"
	"time"

	"fletch/internal/base/sys/platform"
	"fletch/internal/base/sys/vfs"
	"fletch/internal/base/sys/vfs/memfs"
)

func TestExitAndCrashCloseFiles(t *testing.T) {
	for crash, want := range map[bool]string{false: "a(f=new) b()", true: "a(f=old) b()"} {
		d := newDisk(t)
		p, other := d.Process(nil), d.Process(nil)
		held, waiting := open(t, p, "/a/f", os.O_RDWR), open(t, other, "/a/f", os.O_RDONLY)
		held.Write([]byte("new"))
		held.TryLock()
		held.Mark()
		if locked, _ := waiting.TryLock(); locked || waiting.Marked() != platform.HasMarks {
			t.Fatal("another process does not see the lock or the mark")
		}
		if crash {
			d.Crash(1)
			waiting = open(t, other, "/a/f", os.O_RDONLY)
		} else {
			p.Exit()
		}
		if locked, err := waiting.TryLock(); !locked || waiting.Marked() {
			t.Errorf("crash %t: the lock or the mark remains: %v", crash, err)
		}
		if err := held.Sync(); !errors.Is(err, fs.ErrClosed) {
			t.Errorf("crash %t: synced with %v", crash, err)
		}
		if got := tree(t, other, ""); got != want {
			t.Errorf("crash %t: got %q, want %q", crash, got, want)
		}
	}
}

func TestInterceptorSeesCalls(t *testing.T) {
	calls := map[bool][]string{}
	p := newDisk(t).Process(func(c memfs.Call, perform func() error) error {
		calls[c.Writes] = append(calls[c.Writes], c.Name+" "+c.Path)
		return perform()
	})
	f := open(t, p, "/f", os.O_RDWR|os.O_CREATE)
	f.Write([]byte("x"))
	f.Read(make([]byte, 1))
	f.TryLock()
	must(t, f.Sync(), f.Close(), p.Link("/f", "/g"), p.Rename("/g", "/h", vfs.Replace), p.Remove("/h"))
	must(t, p.Mkdir("/d", 0o777), p.Rmdir("/d"))
	p.Stat("/a")
	open(t, p, "/a", os.O_RDONLY).ReadDir(-1)
	for writes, want := range map[bool][]string{
		true:  {"open /f", "write /f", "sync /f", "link /g", "rename /h", "remove /h", "mkdir /d", "rmdir /d"},
		false: {"read /f", "lock /f", "close /f", "stat /a", "open /a", "readdir /a"},
	} {
		if !slices.Equal(calls[writes], want) {
			t.Errorf("writes %t: got %q, want %q", writes, calls[writes], want)
		}
	}
}

func TestInterceptorFailsCalls(t *testing.T) {
	for done, want := range map[bool]string{false: "a(f=old) b() other()", true: "a(f=old) c() other()"} {
		d := newDisk(t)
		p := d.Process(func(c memfs.Call, perform func() error) error {
			if c.Name == "open" {
				play(t, d, "mkdir /other") // the disk is not locked meanwhile
				return perform()
			}
			if done {
				must(t, perform())
			}
			return syscall.EIO
		})
		if locked, err := open(t, p, "/a", os.O_RDONLY).TryLock(); locked || !errors.Is(err, syscall.EIO) {
			t.Errorf("done %t: locked: %t, %v", done, locked, err)
		}
		err := p.Rename("/b", "/c", vfs.Replace)
		if got := tree(t, d.Process(nil), ""); got != want || !errors.Is(err, syscall.EIO) {
			t.Errorf("done %t: got %q, want %q: %v", done, got, want, err)
		}
	}
}

func TestRemoveAllIsInterrupted(t *testing.T) {
	d, dead := newDisk(t), false
	play(t, d, "write /a/g new")
	err := d.Process(func(c memfs.Call, perform func() error) error {
		if dead {
			return syscall.EIO
		}
		err := perform()
		dead = c.Writes && err == nil
		return err
	}).RemoveAll("/a")
	if got := tree(t, d.Process(nil), ""); got != "a(g=new) b()" || !errors.Is(err, syscall.EIO) {
		t.Errorf("got %q, %v", got, err)
	}
}

func TestStablePathNeedsAnOpenFile(t *testing.T) {
	p := newDisk(t).Process(nil)
	dir := open(t, p, "/a", os.O_RDONLY)
	path := dir.StablePath() + "/f"
	must(t, p.Access(path, 0), dir.Close())
	if err := p.Access(path, 0); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("found with %v", err)
	}
}

func TestRootExists(t *testing.T) {
	if err := newDisk(t).Process(nil).Mkdir("/", 0o777); !errors.Is(err, fs.ErrExist) {
		t.Errorf("made with %v", err)
	}
}

func TestTimes(t *testing.T) {
	var now int64
	d := memfs.New(func() time.Time { return time.Unix(now, 0) })
	for _, c := range []struct {
		now               int64
		script, path      string
		modified, changed int64
	}{
		{1, "write /f x", "/f", 1, 1},
		{2, "write /f y", "/f", 2, 2},
		{3, "link /f /g", "/f", 2, 3},
		{4, "remove /g", "/f", 2, 4},
		{5, "rename /f /g", "/g", 2, 5},
		{6, "truncate /g", "/g", 6, 6},
		{7, "remove /g", "/", 7, 7},
	} {
		now = c.now
		play(t, d, c.script)
		info, err := d.Process(nil).Stat(c.path)
		must(t, err)
		modified, changed := info.ModTime().Unix(), info.Sys().(*syscall.Stat_t).Ctim.Sec
		if modified != c.modified || changed != c.changed {
			t.Errorf("%+v: modified at %d, changed at %d", c, modified, changed)
		}
	}
}
