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

// Folder is a directory, or a prefix in a store, whose files are written whole. Any number of goroutines, processes and
// machines may use it at once. The names of its files have no slash.
type Folder interface {
	// String returns the folder's path, or its URL without options.
	String() string
	// Make makes a missing directory, and those above it, durably.
	Make() error
	// List yields the files whose names begin with prefix and are wanted, in any order. It may miss only those that are put or deleted meanwhile.
	List(ctx context.Context, prefix string, wanted func(name string) bool) iter.Seq2[Info, error]
	// Some returns the names of some files or directories in the folder, if it has any.
	Some(ctx context.Context) ([]string, error)
	// Open opens a file, or returns ErrGone.
	Open(ctx context.Context, name string) (File, error)
	// Get returns at most the first file.Size bytes of a file, in new memory, or ErrGone.
	Get(ctx context.Context, file Info) ([]byte, error)
	// Put makes or replaces a file atomically. The file is durable when Put returns.
	Put(ctx context.Context, name string, content []byte) error
	// Create begins a file that is too large for Put. Its name must be new.
	Create(name string) (FolderFile, error)
	// CreateDurable is Create for a file that is durable after its Commit and a later Put or Swap on the same drive, and
	// whose upload ends with the context.
	CreateDurable(ctx context.Context, name string) (FolderFile, error)
	// Sync makes the visible files durable. A write that fails or is killed may leave one that is not.
	Sync() error
	// Delete removes files. Missing files are not an error.
	Delete(ctx context.Context, names ...string) error
	// Remove removes the invisible remains of interrupted writes, at least for names with a prefix, and then the folder, if it is empty.
	// A write that is still under way may fail.
	Remove(ctx context.Context, prefix string) error

	// Load returns the content of a file, which is empty if there is none.
	Load(ctx context.Context, name string) ([]byte, error)
	// Swap is Put with a condition. It returns plan.ErrConflict if the content is not old, which must come from Load, and
	// may return it if calls overlap. Empty content means that there is no file.
	Swap(ctx context.Context, name string, old, next []byte) error
	// PutNew is Put, unless the file exists. Unlike Swap, it also excludes other programs. In a store, the file may exist
	// because the answer to an earlier request of this call was lost.
	PutNew(ctx context.Context, name string, content []byte) (made bool, err error)
	// IgnoresConditions reports whether overlapping calls of Swap or PutNew can both succeed. The first call for a bucket
	// may write a scratch file. The error matches errors.ErrUnsupported if no call can succeed.
	IgnoresConditions(ctx context.Context) (bool, error)
}

// MaxValueBytes is the size of the largest content for Swap. Load may cut off a longer one after one more byte.
const MaxValueBytes = 128 << 20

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
	if err != nil {
		return nil, err
	}
	return f, f.Make()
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

// Make implements Folder.
func (f LocalFolder) Make() error {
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

// Some implements Folder.
func (f LocalFolder) Some(context.Context) (names []string, _ error) {
	entries, err := vfs.ReadDir(f.dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, f.explain(err)
	}
	for _, e := range entries {
		names = append(names, e.Name())
	}
	return names, nil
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
	return f.explain(f.syncRename())
}

// Sync implements Folder.
func (f LocalFolder) Sync() error { return durable.SyncDir(f.dir) }

// syncRename makes a rename durable. Another process may have emptied and removed the directory since, which does not
// undo that the rename has happened.
func (f LocalFolder) syncRename() error {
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
