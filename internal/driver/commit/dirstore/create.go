package dirstore

import (
	"cmp"
	"context"
	"errors"
	"io/fs"

	"fletch/internal/base/files/provider"
	"fletch/internal/base/sys/durable"
	"fletch/internal/base/sys/vfs"
)

// Make makes the directory, if it is missing.
func (f Folder) Make(ctx context.Context) error {
	_, err := provider.OpenFolder(ctx, f.path, "")
	return err
}

// CreateDurable is Create for a file that is durable after its Commit and a later Put or Swap on the same drive, and
// whose upload ends with the context.
func (f Folder) CreateDurable(ctx context.Context, name string) (provider.FolderFile, error) {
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
	provider.FolderFile
	Sync() error
}

type durableFile struct {
	diskFile
	dir string
}

func (f durableFile) Commit() error {
	return errors.Join(f.Sync(), f.diskFile.Commit(), durable.SyncDirToDrive(f.dir))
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
	entries, err := vfs.ReadDir(f.String())
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, cmp.Or(f.Make(ctx), err) // Make has the better message
	}
	var names []string
	for _, e := range entries {
		names = append(names, e.Name())
	}
	return names, nil
}
