package memfs

import (
	"cmp"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"fletch/internal/base/sys/vfs"
)

// Process is the disk as one process uses it. It implements vfs.FS.
type Process struct {
	disk      *Disk
	intercept Interceptor
}

// Call is a system call.
type Call struct {
	Name   string // such as "rename"
	Path   string // for a link or a rename, the new name
	Writes bool
}

// Interceptor decides whether and when a call takes effect, which it does by calling perform, and what it returns.
type Interceptor func(c Call, perform func() error) error

// Process starts a process. intercept may be nil.
func (d *Disk) Process(intercept Interceptor) *Process {
	if intercept == nil {
		intercept = func(_ Call, perform func() error) error { return perform() }
	}
	return &Process{d, intercept}
}

// Exit closes the process's files, which releases its locks.
func (p *Process) Exit() {
	p.disk.mu.Lock()
	defer p.disk.mu.Unlock()
	maps.DeleteFunc(p.disk.open, func(f *file, _ bool) bool { return f.process == p })
}

func (p *Process) call(c Call, perform func() error) error {
	return p.intercept(c, func() error {
		p.disk.mu.Lock()
		defer p.disk.mu.Unlock()
		return perform()
	})
}

func (p *Process) pathCall(c Call, perform func() error) error {
	if err := p.call(c, perform); err != nil {
		return &fs.PathError{Op: c.Name, Path: c.Path, Err: err}
	}
	return nil
}

func (p *Process) linkCall(name, from, to string, perform func() error) error {
	if err := p.call(Call{name, to, true}, perform); err != nil {
		return &os.LinkError{Op: name, Old: from, New: to, Err: err}
	}
	return nil
}

// nodeCall is a call that needs an existing node.
func (p *Process) nodeCall(c Call, perform func(*node)) error {
	return p.pathCall(c, func() error {
		n, err := p.disk.find(c.Path)
		if err == nil {
			perform(n)
		}
		return err
	})
}

// OpenFile implements vfs.FS.
func (p *Process) OpenFile(path string, flag int, _ fs.FileMode) (vfs.File, error) {
	f := &file{process: p, path: path, flag: flag}
	if err := p.pathCall(Call{"open", path, flag&(os.O_CREATE|os.O_TRUNC) != 0}, f.open); err != nil {
		return nil, err
	}
	return f, nil
}

// Stat implements vfs.FS.
func (p *Process) Stat(path string) (fs.FileInfo, error) {
	var found fs.FileInfo
	if err := p.nodeCall(Call{"stat", path, false}, func(n *node) { found = n.info(filepath.Base(path)) }); err != nil {
		return nil, err
	}
	return found, nil
}

// Lstat implements vfs.FS.
func (p *Process) Lstat(path string) (fs.FileInfo, error) { return p.Stat(path) }

// Readlink implements vfs.FS.
func (p *Process) Readlink(path string) (string, error) {
	_, err := p.Stat(path)
	return "", cmp.Or[error](err, &fs.PathError{Op: "readlink", Path: path, Err: syscall.EINVAL})
}

// EvalSymlinks implements vfs.FS.
func (p *Process) EvalSymlinks(path string) (string, error) {
	if _, err := p.Stat(path); err != nil {
		return "", err
	}
	return filepath.Clean(path), nil
}

// Access implements vfs.FS.
func (p *Process) Access(path string, _ uint32) error {
	_, err := p.Stat(path)
	return errors.Unwrap(err)
}

// IsMountPoint implements vfs.FS.
func (*Process) IsMountPoint(path string) bool { return path == "/" }

// Mkdir implements vfs.FS.
func (p *Process) Mkdir(path string, _ fs.FileMode) error {
	return p.pathCall(Call{"mkdir", path, true}, func() error { return p.disk.add(path, p.disk.newDir()) })
}

// Link implements vfs.FS.
func (p *Process) Link(from, to string) error {
	return p.linkCall("link", from, to, func() error { return p.disk.link(from, to) })
}

// Rename implements vfs.FS.
func (p *Process) Rename(from, to string, mode vfs.RenameMode) error {
	return p.linkCall("rename", from, to, func() error { return p.disk.rename(from, to, mode) })
}

// Remove implements vfs.FS.
func (p *Process) Remove(path string) error {
	return p.pathCall(Call{"remove", path, true}, func() error { return p.disk.remove(path, false) })
}

// Rmdir implements vfs.FS.
func (p *Process) Rmdir(path string) error {
	return p.call(Call{"rmdir", path, true}, func() error { return p.disk.remove(path, true) })
}

// RemoveAll implements vfs.FS. Like os.RemoveAll, it makes one call for each name, so it can be interrupted.
func (p *Process) RemoveAll(path string) error {
	err := p.Remove(path)
	if errors.Is(err, syscall.ENOTEMPTY) {
		if err = p.empty(path); err == nil {
			err = p.Remove(path)
		}
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

func (p *Process) empty(path string) error {
	dir, err := p.OpenFile(path, syscall.O_DIRECTORY, 0)
	if err != nil {
		return err
	}
	defer dir.Close()
	names, err := dir.Readdirnames(-1)
	for _, name := range names {
		err = cmp.Or(err, p.RemoveAll(dir.StablePath()+"/"+name))
	}
	return err
}

// CopyPermissions implements vfs.FS.
func (p *Process) CopyPermissions(from, to string) error {
	if _, err := p.Stat(from); err != nil {
		return err
	}
	return p.nodeCall(Call{"chmod", to, true}, func(*node) {})
}

// SetModTime sets the time at which a file was last written.
func (p *Process) SetModTime(path string, modified time.Time) error {
	return p.nodeCall(Call{"chtimes", path, true}, func(n *node) { n.modified = modified })
}
