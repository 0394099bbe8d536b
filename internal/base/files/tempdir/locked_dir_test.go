package tempdir

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"fletch/internal/base/coord/lease"
	"fletch/internal/base/sys/platform"
	"fletch/internal/base/sys/vfs"
	"fletch/internal/base/sys/vfs/hookfs"
)

// mounted is a file system whose table of mounts is the file at a path.
type mounted struct {
	vfs.OS
	table string
}

func (m mounted) OpenFile(path string, flag int, perm os.FileMode) (vfs.File, error) {
	if path == "/proc/self/mounts" {
		path = m.table
	}
	return m.OS.OpenFile(path, flag, perm)
}

func mountedAs(t *testing.T, how string) vfs.FS {
	table := filepath.Join(t.TempDir(), "mounts")
	must(t, os.WriteFile(table, fmt.Appendln(nil, "server:/ /", how, "0 0"), 0o600))
	return mounted{table: table}
}

// The owner's lock is released in each case, which is how another machine sees it if locks are local.
func TestSweepWithLocalLocks(t *testing.T) {
	const shared, disk = "nfs4 rw,local_lock=none", "ext4 rw"
	_, err := platform.Mounts(vfs.Proc{})
	knowsMounts := err == nil
	asItIs := func(owner string) string { return owner }
	elsewhere := func(string) string { return "1 5 another-boot another-host" }
	ended := func(string) string {
		_, rest, _ := strings.Cut(lease.ThisProcess(), " ")
		return "2147483647 " + rest
	}
	for _, c := range []struct {
		owner, sweeper string
		process        func(owner string) string
		stays          bool
	}{
		{"nfs rw,nolock", "nfs rw,nolock", asItIs, true},
		{"nfs rw,nolock", "nfs rw,nolock", elsewhere, true},
		{"nfs rw,nolock", "nfs rw,nolock", ended, false},
		{"nfs4 rw,local_lock=flock", shared, asItIs, true},
		{"fuse.sshfs rw", disk, asItIs, true},
		{disk, "nfs rw,nolock", asItIs, true},
		{shared, shared, asItIs, false},
	} {
		parent := t.TempDir()
		var o *LockedDir
		must(t, hookfs.RunOn(mountedAs(t, c.owner), func() (err error) {
			o, err = Claim(func() (string, error) { return MkdirRandom(filepath.Join(parent, "fletch-")) })
			return err
		}))
		must(t, o.Unlock())
		lock := filepath.Join(o.Dir, LockName)
		owner, err := os.ReadFile(lock)
		must(t, err)
		if len(owner) > 0 {
			must(t, os.WriteFile(lock, []byte(c.process(string(owner))), 0o600))
		}
		must(t, hookfs.RunOn(mountedAs(t, c.sweeper), func() error { SweepAll(parent); return nil }))
		if want := c.stays && knowsMounts; exists(o.Dir) != want {
			t.Errorf("owner on %s, sweep on %s: the directory stays: %t, want %t", c.owner, c.sweeper, !want, want)
		}
	}
}
