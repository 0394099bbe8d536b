package table

import (
	"cmp"
	"context"
	"errors"
	"io"

	"fletch/fault"
	"fletch/storage"
	"fletch/storage/content"
)

// openLocal opens a file of metadata on a disk, unless a Git repository has only a pointer in its place.
func openLocal(ctx context.Context, path string) (storage.File, error) {
	f, err := storage.Open(ctx, path)
	if err != nil || f.Size() > content.MaxPointerBytes {
		return f, err
	}
	text, err := io.ReadAll(io.NewSectionReader(f, 0, f.Size()))
	if err = cmp.Or(err, fault.WithClass(fault.Permanent, content.PointerError(path, text))); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}
