// Package dirstore adds conditional and durable writes to a provider.Folder, alike on a disk and in an object store.
package dirstore

import (
	"bytes"
	"context"
	"errors"
	"io/fs"

	"fletch/engine/exec"
	"fletch/internal/base/files/provider"
)

// MaxBytes is the size of the largest value. Load may cut off a longer one after one more byte.
const MaxBytes = 128 << 20

// Folder is a directory, or a prefix in a store.
type Folder struct {
	provider.Folder
	path string
}

// Open returns the folder at a path. It does not make it.
func Open(ctx context.Context, path string) (Folder, error) {
	f, err := provider.FolderAt(ctx, path)
	return Folder{f, path}, err
}

// versioned is a folder in an object store, which compares versions instead of contents.
type versioned interface {
	Load(ctx context.Context, name string) ([]byte, error)
	Swap(ctx context.Context, name string, old, next []byte) (swapped bool, err error)
	Some(ctx context.Context) ([]string, error)
	IgnoresConditions(ctx context.Context) (bool, error)
}

// IgnoresConditions reports whether the folder is in a store where overlapping calls of Swap or PutNew can both succeed.
// The first call for a bucket may write a scratch file. The error matches errors.ErrUnsupported if no call can succeed.
func (f Folder) IgnoresConditions(ctx context.Context) (bool, error) {
	if v, ok := f.Folder.(versioned); ok {
		return v.IgnoresConditions(ctx)
	}
	return false, nil
}

// Load returns the content of a file, which is empty if there is none.
func (f Folder) Load(ctx context.Context, key string) ([]byte, error) {
	if v, ok := f.Folder.(versioned); ok {
		return v.Load(ctx, key)
	}
	file, err := f.Open(ctx, key)
	if errors.Is(err, provider.ErrGone) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	value := make([]byte, min(file.Size(), MaxBytes+1))
	_, err = file.ReadAt(value, 0)
	return value, errors.Join(err, file.Close())
}

// Swap replaces the content of a file. It returns exec.ErrConflict if that is not old, which must come from Load, and may return it if calls
// overlap. Empty content means that there is no file.
func (f Folder) Swap(ctx context.Context, key string, old, next []byte) error {
	if v, ok := f.Folder.(versioned); ok {
		if swapped, err := v.Swap(ctx, key, old, next); swapped || err != nil {
			return err
		}
		return exec.ErrConflict
	}
	if len(old) == 0 {
		if _, err := provider.OpenFolder(ctx, f.path, ""); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	err := f.PutIf(ctx, key, next, func() error {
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
