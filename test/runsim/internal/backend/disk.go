package backend

import (
	"errors"
	"io/fs"
	"math"
	"path"
	"strings"
	"time"

	"fletch/internal/vfs"
	"fletch/internal/vfs/memfs"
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

// Mount returns the disk as a process sees it. Its temporary files concern no other process, so they are not scheduled.
func (d *Disk) Mount(call Caller, temp string) *memfs.Process {
	defer vfs.Use(d.user)()
	check(vfs.MkdirAll(temp, 0o777))
	return d.Process(func(c memfs.Call, perform func() error) error {
		if strings.HasPrefix(c.Path, temp) || c.Name == "close" || c.Name == "fstat" {
			return perform()
		}
		return call(sched.Call{Name: c.Name, Target: c.Path, Writes: c.Writes, Commits: commitsOnDisk(c)}, perform)
	})
}

// commitsOnDisk reports whether a call gives an output directory or a table's commit its name.
func commitsOnDisk(c memfs.Call) bool {
	return c.Name == "rename" && !isHidden(c.Path) || c.Name == "link" && isTableCommit(c.Path)
}

// URL implements Volume.
func (*Disk) URL(name string) string { return diskRoot + name }

// Files implements Volume.
func (d *Disk) Files(name string) map[string]File {
	defer vfs.Use(d.user)()
	files := map[string]File{}
	if info, err := vfs.Stat(d.URL(name)); !errors.Is(err, fs.ErrNotExist) {
		d.collect(name, must(info, err), files)
	}
	return files
}

func (d *Disk) collect(name string, info fs.FileInfo, files map[string]File) {
	if !info.IsDir() {
		files[name] = File{must(vfs.ReadRegular(d.URL(name), math.MaxInt64)), info.ModTime()}
		return
	}
	for _, e := range must(vfs.ReadDir(d.URL(name))) {
		d.collect(path.Join(name, e.Name()), must(e.Info()), files)
	}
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
