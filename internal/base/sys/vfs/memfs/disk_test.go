package memfs_test

import (
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"fletch/internal/base/sys/vfs"
	"fletch/internal/base/sys/vfs/memfs"
)

func must(t rapid.TB, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func open(t rapid.TB, fsys vfs.FS, path string, flag int) vfs.File {
	t.Helper()
	f, err := fsys.OpenFile(path, flag, 0o666)
	must(t, err)
	return f
}

// tree describes what is below a directory, as in "dir(file=text) empty()".
func tree(t rapid.TB, fsys vfs.FS, path string) string {
	dir := open(t, fsys, path+"/", os.O_RDONLY)
	entries, err := dir.ReadDir(-1)
	must(t, err, dir.Close())
	var all []string
	for _, e := range entries {
		if e.IsDir() {
			all = append(all, e.Name()+"("+tree(t, fsys, path+"/"+e.Name())+")")
			continue
		}
		f := open(t, fsys, path+"/"+e.Name(), os.O_RDONLY)
		content, err := io.ReadAll(f)
		must(t, err, f.Close())
		all = append(all, e.Name()+"="+string(content))
	}
	slices.Sort(all)
	return strings.Join(all, " ")
}

// play runs commands that are separated by semicolons.
func play(t rapid.TB, d *memfs.Disk, script string) {
	p := d.Process(nil)
	defer p.Exit()
	for command := range strings.SplitSeq(script, ";") {
		var err error
		switch args := strings.Fields(command); args[0] {
		case "write":
			_, err = io.WriteString(open(t, p, args[1], os.O_WRONLY|os.O_CREATE), args[2])
		case "truncate":
			open(t, p, args[1], os.O_WRONLY|os.O_TRUNC)
		case "sync":
			err = open(t, p, args[1], os.O_RDONLY).Sync()
		case "mkdir":
			err = p.Mkdir(args[1], 0o777)
		case "link":
			err = p.Link(args[1], args[2])
		case "rename":
			err = p.Rename(args[1], args[2], vfs.Replace)
		case "exchange":
			err = p.Rename(args[1], args[2], vfs.Exchange)
		case "remove":
			err = p.RemoveAll(args[1])
		case "flush":
			d.Flush()
		case "crash":
			d.Crash(0)
		default:
			err = errors.ErrUnsupported
		}
		if err != nil {
			t.Fatalf("%s: %v", command, err)
		}
	}
}

// newDisk returns a disk on which "a(f=old) b()" is durable.
func newDisk(t rapid.TB) *memfs.Disk {
	d := memfs.New(time.Now)
	play(t, d, "mkdir /a; mkdir /b; write /a/f old; flush")
	return d
}

func TestCrash(t *testing.T) {
	for _, c := range []struct {
		script string
		kept   float64
		want   string
	}{
		// Content.
		{"write /a/f new", 1, "a(f=old) b()"},
		{"truncate /a/f", 1, "a(f=old) b()"},
		{"write /a/f new; sync /a/f; write /a/f newer", 0, "a(f=new) b()"},
		{"link /a/f /b/g; write /b/g new; sync /b/g", 0, "a(f=new) b()"},
		// Names.
		{"write /b/g new; sync /b/g", 0, "a(f=old) b()"},
		{"write /b/g new; sync /b", 0, "a(f=old) b(g=)"},
		{"write /b/g new; sync /a; sync /", 0, "a(f=old) b()"},
		{"mkdir /c; mkdir /c/d; sync /c", 0, "a(f=old) b()"},
		{"mkdir /c; mkdir /c/d; sync /", 0, "a(f=old) b() c()"},
		{"mkdir /c; mkdir /c/d; sync /c; sync /", 0, "a(f=old) b() c(d())"},
		{"remove /a", 0, "a(f=old) b()"},
		// Renames, and what changes rely on.
		{"rename /a/f /b/f", 0.5, "a(f=old) b()"},
		{"rename /a/f /b/f; sync /a", 0, "a() b(f=old)"},
		{"mkdir /a/d; rename /a/f /b/f; sync /b", 0, "a() b(f=old)"},
		{"exchange /a /b; sync /", 0, "a() b(f=old)"},
		{"rename /a/f /a/g; rename /a/g /b/h; sync /b", 0, "a() b(h=old)"},
		{"rename /a/f /b/f; remove /a; sync /", 0, "b(f=old)"},
		{"rename /a/f /b/f; mkdir /c; rename /c /a; sync /", 0, "a() b(f=old)"},
		{"mkdir /a/c; mkdir /a/c/d; flush; rename /a/c /b/c; rename /a /b/c/d/a; sync /", 0, "b(c(d(a(f=old))))"},
		{"mkdir /a/c; link /a/f /a/c/f; rename /a/c /b/c; sync /b", 0, "a(f=old) b(c())"},
		// The share that is kept.
		{"mkdir /b/x; mkdir /b/y", 0.5, "a(f=old) b(x())"},
		{"mkdir /b/x; mkdir /b/y", 1, "a(f=old) b(x() y())"},
		// After a crash or a flush.
		{"mkdir /c; write /a/f new; crash; flush", 1, "a(f=old) b()"},
		{"remove /b; crash; mkdir /b/x", 1, "a(f=old) b(x())"},
		{"crash; mkdir /c", 0, "a(f=old) b()"},
		{"write /b/g new; remove /a; flush; remove /b", 0, "b(g=new)"},
	} {
		d := newDisk(t)
		play(t, d, c.script)
		d.Crash(c.kept)
		if got := tree(t, d.Process(nil), ""); got != c.want {
			t.Errorf("%s; keeping %v: got %q, want %q", c.script, c.kept, got, c.want)
		}
	}
}

// However durable directories are moved and synced, a crash neither loses nor doubles one.
func TestCrashKeepsWhatIsMoved(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		d := memfs.New(time.Now)
		p := d.Process(nil)
		dirs := []vfs.File{open(t, p, "/", os.O_RDONLY)}
		for _, path := range []string{"/a", "/b", "/a/a", "/a/b", "/b/a", "/a/a/a"} {
			play(t, d, fmt.Sprintf("mkdir %s; write %[1]s/id %d; flush", path, len(dirs)))
			dirs = append(dirs, open(t, p, path, os.O_RDONLY))
		}
		dir := func() vfs.File { return dirs[rapid.IntRange(0, len(dirs)-1).Draw(t, "dir")] }
		path := func() string { return dir().StablePath() + rapid.SampledFrom([]string{"/a", "/b"}).Draw(t, "name") }
		for range 3 {
			for range 10 {
				p.Rename(path(), path(), renameModes.Draw(t, "mode"))
			}
			must(t, dir().Sync())
		}
		d.Crash(rapid.Float64Range(0, 1).Draw(t, "kept"))
		got := tree(t, p, "")
		for id := 1; id < len(dirs); id++ {
			if strings.Count(got, fmt.Sprint("id=", id)) != 1 {
				t.Fatalf("directory %d is not once in %q", id, got)
			}
		}
	})
}
