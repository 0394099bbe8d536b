package dirstore

import (
	"context"
	"crypto/rand"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"fletch/internal/durable"
	"fletch/storage"
)

// Make makes the directory, if it is missing.
func (f Folder) Make(ctx context.Context) error {
	_, err := storage.OpenFolder(ctx, f.path, "")
	return err
}

// PutNew makes a file atomically and durably, unless it exists. Unlike Swap, it also excludes other programs. In a store, the file may exist
// because the answer to an earlier request of this call was lost.
func (f Folder) PutNew(ctx context.Context, name string, content []byte) (made bool, err error) {
	if v, ok := f.Folder.(versioned); ok {
		return v.Swap(ctx, name, nil, content)
	}
	draft := "." + name + "." + rand.Text() + ".tmp"
	if err := f.Put(ctx, draft, content); err != nil {
		return false, err
	}
	defer f.Delete(ctx, draft) //nolint:errcheck // readers ignore it
	if err = os.Link(filepath.Join(f.String(), draft), filepath.Join(f.String(), name)); err != nil && !errors.Is(err, fs.ErrExist) {
		return false, err
	}
	return err == nil, durable.SyncDir(f.String())
}

// CreateDurable is Create for a file that is durable after its Commit, and whose upload ends with the context.
func (f Folder) CreateDurable(ctx context.Context, name string) (storage.FolderFile, error) {
	file, err := f.Create(name)
	switch file := file.(type) {
	case interface{ SetContext(context.Context) }:
		file.SetContext(ctx)
	case diskFile:
		return durableFile{file, f.String()}, err
	}
	return file, err
}

type diskFile interface {
	storage.FolderFile
	Sync() error
}

type durableFile struct {
	diskFile
	dir string
}

func (f durableFile) Commit() error {
	return errors.Join(f.Sync(), f.diskFile.Commit(), durable.SyncDir(f.dir))
}

// Abandon removes the unfinished uploads of files whose names have a prefix.
func (f Folder) Abandon(ctx context.Context, prefix string) error {
	if _, inStore := f.Folder.(versioned); inStore {
		return f.Remove(ctx, prefix)
	}
	return nil
}

// DeleteOnDisk is Delete for a file that no object store has.
func (f Folder) DeleteOnDisk(ctx context.Context, name string) error {
	if _, inStore := f.Folder.(versioned); inStore {
		return nil
	}
	return f.Delete(ctx, name)
}

// Some returns the names of some files or directories in the folder, if it has any.
func (f Folder) Some(ctx context.Context) ([]string, error) {
	if v, ok := f.Folder.(versioned); ok {
		return v.Some(ctx)
	}
	return fs.Glob(os.DirFS(f.String()), "*")
}
