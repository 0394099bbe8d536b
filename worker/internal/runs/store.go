package runs

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"

	"fletch/engine/exec"
	"fletch/storage"
)

// Store holds values by key: a folder, or the destination of a connector. An empty value is none.
type Store interface {
	fmt.Stringer
	Load(ctx context.Context, key string) ([]byte, error)
	// Swap replaces a value. It returns exec.ErrConflict if the value is not old, which must come from Load, and may return it if calls overlap.
	Swap(ctx context.Context, key string, old, next []byte) error
}

// Folder is a Store in a directory or under a prefix, which exists only while it has files.
type Folder struct {
	storage.Folder
	path string
}

// OpenFolder returns the store at a path. It does not make it.
func OpenFolder(ctx context.Context, path string) (Folder, error) {
	f, err := storage.FolderAt(ctx, path)
	return Folder{f, path}, err
}

// versioned is a folder in an object store, which compares versions instead of contents.
type versioned interface {
	Load(ctx context.Context, name string) ([]byte, error)
	Swap(ctx context.Context, name string, old, next []byte) (swapped bool, err error)
}

// Load implements Store.
func (f Folder) Load(ctx context.Context, key string) ([]byte, error) {
	if v, ok := f.Folder.(versioned); ok {
		return v.Load(ctx, key)
	}
	file, err := f.Open(ctx, key)
	if errors.Is(err, storage.ErrGone) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	value := make([]byte, min(file.Size(), maxBytes+1))
	_, err = file.ReadAt(value, 0)
	return value, errors.Join(err, file.Close())
}

// Swap implements Store.
func (f Folder) Swap(ctx context.Context, key string, old, next []byte) error {
	if v, ok := f.Folder.(versioned); ok {
		if swapped, err := v.Swap(ctx, key, old, next); swapped || err != nil {
			return err
		}
		return exec.ErrConflict
	}
	conditional, ok := f.Folder.(interface {
		PutIf(ctx context.Context, name string, content []byte, check func() error) error
	})
	if !ok {
		return permanentf("%s has no conditional writes: choose another directory (--checkpoints)", f)
	}
	if len(old) == 0 {
		if _, err := storage.OpenFolder(ctx, f.path, ""); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	err := conditional.PutIf(ctx, key, next, func() error {
		is, err := f.Load(ctx, key)
		if err == nil && !bytes.Equal(is, old) {
			return exec.ErrConflict
		}
		return err
	})
	if errors.Is(err, fs.ErrNotExist) { // another call has removed the unfinished file, or the empty directory
		return errors.Join(exec.ErrConflict, err)
	}
	return err
}
