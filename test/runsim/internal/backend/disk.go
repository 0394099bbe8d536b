package backend

import (
	"path"
	"strings"
	"sync/atomic"
	"time"

	"fletch/internal/base/sys/vfs"
	"fletch/internal/base/sys/vfs/memfs"
	"fletch/test/runsim/internal/sched"
)

const diskRoot = "/data/"

// Disk is a file system that all processes share. It implements Volume.
type Disk struct {
	*memfs.Disk
	user *memfs.Process
}

// NewDisk returns an empty disk.
func NewDisk(now func() time.Time) *Disk {
	d := memfs.New(now)
	return &Disk{d, d.Process(nil)}
}

// A process may poll the lock of a frozen one for many minutes, fifty times a second. After quickLocks calls, which
// outlast any lease or stall, each further one takes slowLockTime.
const (
	quickLocks   = 1000
	slowLockTime = 500 * time.Millisecond
)

// Mount returns the disk as a process sees it. Its temporary files concern no other process, so they are not scheduled.
func (d *Disk) Mount(call Caller, temp string) *memfs.Process {
	defer vfs.Use(d.user)()
	check(vfs.MkdirAll(temp, 0o777))
	var locks atomic.Int64
	return d.Process(func(c memfs.Call, perform func() error) error {
		if strings.HasPrefix(c.Path, temp) || c.Name == "close" || c.Name == "fstat" {
			return perform()
		}
		if c.Name == "lock" && locks.Add(1) > quickLocks {
			time.Sleep(slowLockTime)
		}
		return call(sched.Call{Name: c.Name, Target: c.Path, Writes: c.Writes, Commits: commitsOnDisk(c)}, perform)
	})
}

// commitsOnDisk reports whether a call gives an output directory, its manifest or a table's commit its name.
func commitsOnDisk(c memfs.Call) bool {
	if dir, base := path.Split(c.Path); base == manifestName && !isHidden(dir) {
		return c.Name == "rename" || c.Name == "link"
	}
	return c.Name == "rename" && !isHidden(c.Path) || c.Name == "link" && isTableCommit(c.Path)
}

// URL implements Volume.
func (*Disk) URL(name string) string { return diskRoot + name }

// Files implements Volume.
func (d *Disk) Files(name string) map[string]File {
	files := map[string]File{}
	d.Walk(d.URL(name), func(found string, content []byte, modified time.Time) {
		files[strings.TrimPrefix(found, diskRoot)] = File{content, modified}
	})
	return files
}

// Put implements Volume. The file gets a new inode, as when it is renamed into place.
func (d *Disk) Put(name string, f File) {
	defer vfs.Use(d.user)()
	d.Remove(name)
	check(vfs.MkdirAll(path.Dir(d.URL(name)), 0o777))
	check(vfs.WriteFile(d.URL(name), f.Content, 0o666))
	if !f.Modified.IsZero() {
		check(d.user.SetModTime(d.URL(name), f.Modified))
	}
	d.Flush()
}

// Remove implements Volume.
func (d *Disk) Remove(name string) {
	check(d.user.RemoveAll(d.URL(name)))
	d.Flush()
}
