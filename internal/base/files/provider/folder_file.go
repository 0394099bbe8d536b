package provider

import (
	"context"
	"errors"
	"io"
	"io/fs"

	"golang.org/x/sys/unix"

	"fletch/internal/base/files/localfs"
	"fletch/internal/base/sys/durable"
	"fletch/internal/base/sys/vfs"
)

// FolderFile is a file of a Folder that is being written. Its owner calls Commit or Discard.
type FolderFile interface {
	io.Writer
	// Commit makes the file readable for all machines. It does not sync it, and others may see a file before its commit. So the content
	// has to prove that it is complete.
	Commit() error
	Discard() error
}

// FolderAt is OpenFolder for a directory that it does not make.
func FolderAt(ctx context.Context, path string) (Folder, error) { return FolderBelow(ctx, path, "") }

// NoMoreReadable returns a folder whose new files can be read only by the users who can read all models: see
// audience.Create. A folder in a store is returned as it is.
func NoMoreReadable(f Folder, models []string) Folder {
	if local, ok := f.(LocalFolder); ok {
		return LocalFolder{local.dir, models}
	}
	return f
}

type localFolderFile struct {
	localfs.File
	folder  LocalFolder
	durable bool // see Folder.CreateDurable
}

// Create implements Folder.
func (f LocalFolder) Create(name string) (FolderFile, error) { return f.create(name, false) }

// CreateDurable implements Folder.
func (f LocalFolder) CreateDurable(_ context.Context, name string) (FolderFile, error) {
	return f.create(name, true)
}

func (f LocalFolder) create(name string, isDurable bool) (FolderFile, error) {
	file, err := localfs.Create(f.path(name), f.models...)
	if err != nil {
		return nil, f.explain(err)
	}
	return localFolderFile{file, f, isDurable}, nil
}

func (f localFolderFile) Write(p []byte) (int, error) {
	n, err := f.File.Write(p)
	return n, f.folder.explain(err)
}

func (f localFolderFile) Commit() error {
	if f.durable {
		return errors.Join(f.Sync(), f.folder.explain(f.Close()), durable.SyncDirToDrive(f.folder.dir))
	}
	return f.folder.explain(f.Close())
}

func (f localFolderFile) Discard() error {
	f.Close() //nolint:errcheck // its content is not needed, and Commit may have closed it
	return f.folder.explain(f.Remove())
}

// Open implements Folder.
func (f LocalFolder) Open(_ context.Context, name string) (File, error) {
	file, err := vfs.OpenRegular(f.path(name))
	if localfs.IsGone(err) {
		return nil, ErrGone
	} else if err != nil {
		return nil, f.explain(err)
	}
	vfs.Revalidate(file)
	info, err := file.Stat()
	if err != nil {
		return nil, f.explain(errors.Join(err, file.Close()))
	}
	return &openFile{File: file, opened: info}, nil
}

// Remove implements Folder.
func (f LocalFolder) Remove(context.Context, string) error {
	if err := f.removeUnfinished(unfinishedPrefix, ""); err != nil && !localfs.IsGone(err) {
		return err
	}
	if err := vfs.Rmdir(f.dir); err != nil && !localfs.IsGone(err) && !errors.Is(err, fs.ErrExist) && !errors.Is(err, unix.EBUSY) && !errors.Is(err, unix.ENOTDIR) {
		return f.explain(err)
	}
	return nil
}
