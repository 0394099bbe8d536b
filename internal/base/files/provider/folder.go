package provider

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"fletch/fault"
	"fletch/internal/base/files/localfs"
	"fletch/internal/base/sys/durable"
	"fletch/internal/base/sys/vfs"
)

// Folder is a directory, or a prefix in a store, whose files never change. Any number of goroutines, processes and
// machines may use it at once. The names of its files have no slash.
type Folder interface {
	// String returns the folder's path, or its URL without options.
	String() string
	// List yields the files whose names begin with prefix and are wanted, in any order. It may miss only those that are put or deleted meanwhile.
	List(ctx context.Context, prefix string, wanted func(name string) bool) iter.Seq2[Info, error]
	// Get returns at most the first file.Size bytes of a file, in new memory, or ErrGone.
	Get(ctx context.Context, file Info) ([]byte, error)
	// Put makes or replaces a file atomically. The file is durable when Put returns.
	Put(ctx context.Context, name string, content []byte) error
	// PutIf is Put with a condition, or Delete if the content is nil. It calls check, perhaps several times. It changes
	// nothing if check fails, or if another PutIf has changed the file since check was last called.
	PutIf(ctx context.Context, name string, content []byte, check func() error) error
	// Delete removes files. Missing files are not an error.
	Delete(ctx context.Context, names ...string) error
	// Create begins a file that is too large for Put. Its name must be new.
	Create(name string) (FolderFile, error)
	// Open opens a file, or returns ErrGone.
	Open(ctx context.Context, name string) (File, error)
	// Remove removes the invisible remains of interrupted writes, at least for names with a prefix, and then the folder, if it is empty.
	// A write that is still under way may fail.
	Remove(ctx context.Context, prefix string) error
}

// ErrGone means that a Folder does not have a file. Other errors may match fs.ErrNotExist, such as that of missing credentials.
var ErrGone = errors.New("the file was deleted")

// FolderProvider is an Opener that has folders.
type FolderProvider interface {
	// Folder is OpenFolder for this provider's scheme, but makes no directory.
	Folder(ctx context.Context, root, below string) (Folder, error)
}

// OpenFolder returns the folder at the relative path below in root, which is a path or a URL. It makes the directories that are missing.
func OpenFolder(ctx context.Context, root, below string) (Folder, error) {
	f, err := FolderBelow(ctx, root, below)
	if dir, ok := f.(LocalFolder); ok {
		return f, dir.make()
	}
	return f, err
}

// FolderBelow is OpenFolder without making a directory.
func FolderBelow(ctx context.Context, root, below string) (Folder, error) {
	p, err := For("directory", root)
	if err != nil {
		return nil, err
	}
	if p, ok := p.(FolderProvider); ok {
		return p.Folder(ctx, root, below)
	}
	return nil, fault.Permanentf("Fletch can't write to %s://: give a path, or the URL of an object store", SchemeOf(root))
}

// LocalFolder is a Folder in the file system.
type LocalFolder struct {
	dir    string
	models []string // of its new files: see audience.Create
}

const (
	// unfinishedPrefix begins the name of a file that Put is writing. Readers of inputs ignore it, too.
	unfinishedPrefix = ".fletch-unfinished-"
	// abandonedAfter is the age at which such a file is removed. It allows for machines whose clocks differ.
	abandonedAfter = 24 * time.Hour
)

// Folder implements FolderProvider.
func (Local) Folder(_ context.Context, root, below string) (Folder, error) {
	root, err := localfs.Path(root)
	if err != nil {
		return nil, err
	}
	return LocalFolder{dir: filepath.Join(root, below)}, nil
}

func (f LocalFolder) make() error {
	err := vfs.MkdirAll(f.dir, 0o777)
	// Another process may have made any of the directories, and died before it synced them.
	for dir := f.dir; err == nil && dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if err = durable.SyncDir(filepath.Dir(dir)); errors.Is(err, unix.EROFS) {
			return nil
		}
	}
	return f.explain(err)
}

// String implements Folder.
func (f LocalFolder) String() string { return f.dir }

func (f LocalFolder) path(name string) string { return filepath.Join(f.dir, name) }

// List also removes the abandoned files of Put, if the prefix is empty.
func (f LocalFolder) List(ctx context.Context, prefix string, wanted func(string) bool) iter.Seq2[Info, error] {
	return func(yield func(Info, error) bool) {
		dir, err := vfs.Open(f.dir)
		if err == nil {
			defer dir.Close()
		}
		for err == nil {
			var names []string
			names, err = dir.Readdirnames(256)
			for _, name := range names {
				unfinished := strings.HasPrefix(name, unfinishedPrefix)
				if !strings.HasPrefix(name, prefix) || !unfinished && !wanted(name) {
					continue
				}
				switch info, err := vfs.Lstat(f.path(name)); {
				case localfs.IsGone(err):
				case err != nil:
					yield(Info{}, f.explain(err))
					return
				case unfinished && time.Since(info.ModTime()) > abandonedAfter:
					vfs.Remove(f.path(name)) //nolint:errcheck // it may be another user's, and does no harm
				case !unfinished && info.Mode().IsRegular() && !yield(Info{name, info.Size()}, nil):
					return
				}
			}
			if err == nil {
				err = ctx.Err()
			}
		}
		if !errors.Is(err, io.EOF) {
			yield(Info{}, f.explain(err))
		}
	}
}

// Get implements Folder.
func (f LocalFolder) Get(_ context.Context, file Info) (content []byte, err error) {
	opened, err := vfs.OpenRegular(f.path(file.Name))
	if err == nil {
		defer opened.Close()
		content = make([]byte, file.Size)
		var n int
		if n, err = opened.ReadAt(content, 0); errors.Is(err, io.EOF) {
			return content[:n], nil
		}
	}
	if localfs.IsGone(err) {
		return nil, ErrGone
	}
	return content, f.explain(err)
}

// Put syncs the content before the rename, or a crash of the machine could leave the name with a part of it. It syncs the directory after the
// rename, because callers act on the file's existence: they delete what it replaces, or commit. A crash leaves the old file or the new one,
// and perhaps an unfinished file, which List never yields.
func (f LocalFolder) Put(_ context.Context, name string, content []byte) error {
	return f.put(unfinishedPrefix+rand.Text(), name, content, func() error { return nil })
}

// PutIf implements Folder.
//
// A rename has no condition, but it needs its source and the directory of its target. So each call makes its unfinished file, removes those of
// all other calls, and only then checks. Of two calls, either one sees what the other has done, or one has lost its file. Calls that overlap
// may both fail, with an error that matches fs.ErrNotExist.
func (f LocalFolder) PutIf(_ context.Context, name string, content []byte, check func() error) error {
	prefix := unfinishedPrefix + name + "."
	own := prefix + rand.Text()
	ready := func() error {
		if err := f.removeUnfinished(prefix, own); err != nil {
			return err
		}
		return check()
	}
	if content != nil {
		return f.put(own, name, content, ready)
	}
	if err := vfs.Mkdir(f.path(own), 0o777); err != nil { // a directory, into which the file is moved
		return f.explain(err)
	}
	err := ready()
	if err == nil {
		if err = vfs.Rename(f.path(name), filepath.Join(f.path(own), name), vfs.Replace); err == nil {
			err = f.sync()
		}
		err = f.explain(err)
	}
	return errors.Join(err, f.explain(vfs.RemoveAll(f.path(own))))
}

// removeUnfinished removes what is unfinished and has a prefix, except the one with a name.
func (f LocalFolder) removeUnfinished(prefix, except string) error {
	entries, err := vfs.ReadDir(f.dir)
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), prefix) && e.Name() != except {
			err = errors.Join(err, vfs.RemoveAll(f.path(e.Name())))
		}
	}
	return f.explain(err)
}

// put writes a file under the name unfinished, and renames it unless ready fails.
func (f LocalFolder) put(unfinished, name string, content []byte, ready func() error) error {
	file, err := localfs.Create(f.path(unfinished), f.models...)
	if err != nil {
		return f.explain(err)
	}
	if _, err = file.Write(content); err == nil {
		err = file.File.Sync() // it also flushes the drive
	}
	if err = errors.Join(err, file.Close()); err == nil {
		if err := ready(); err != nil {
			return errors.Join(err, file.Remove())
		}
		if err = vfs.Rename(file.Name(), f.path(name), vfs.Replace); localfs.IsGone(err) {
			err = fmt.Errorf("another process has removed the unfinished file: %w", err)
		}
	}
	if err != nil {
		return f.explain(errors.Join(err, file.Remove()))
	}
	return f.explain(f.sync())
}

// sync makes a rename durable. Another process may have emptied and removed the directory since, which does not undo that the rename has happened.
func (f LocalFolder) sync() error {
	if err := durable.SyncDir(f.dir); !localfs.IsGone(err) {
		return err
	}
	return nil
}

// Delete implements Folder.
func (f LocalFolder) Delete(_ context.Context, names ...string) error {
	for _, name := range names {
		if err := vfs.Remove(f.path(name)); err != nil && !localfs.IsGone(err) {
			return f.explain(err)
		}
	}
	return nil
}

// explain gives an error its class, and says what to do. It returns nil if err is nil.
func (f LocalFolder) explain(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, fs.ErrPermission), errors.Is(err, unix.EROFS):
		return fault.OfMachine(fault.Permanentf("the job may not read and write %s: grant the permission, or name another directory: %w", f, err))
	case errors.Is(err, unix.ENOTDIR), errors.Is(err, fs.ErrExist), errors.Is(err, unix.ENAMETOOLONG):
		return fault.Permanentf("%s can't be a directory: name another one: %w", f, err)
	case errors.Is(err, unix.EISDIR):
		return fault.Permanentf("%s has a directory in the place of a file: remove that directory: %w", f, err)
	}
	return localfs.OfMachine(fmt.Errorf("use the directory %s: %w", f, err))
}
