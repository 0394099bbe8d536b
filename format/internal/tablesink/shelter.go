package tablesink

import (
	"context"
	"errors"
	"io/fs"
	"path"

	"fletch/fault"
	"fletch/format/internal/table"
	"fletch/internal/base/files/provider"
)

// Shelter says where files survive the maintenance of engines that remove even hidden files, as Trino does.
type Shelter struct {
	// Within is the directory that gets a second _fletch, such as "/metadata".
	Within string
	// BaseName is set if only files with this name survive. Each file then has a directory of its own.
	BaseName string
}

// shelter is the Shelter of one table.
type shelter struct {
	Shelter
	store table.Store
}

func (s shelter) locate(ctx context.Context, name string) (_ provider.Folder, baseName string, _ error) {
	file := path.Join(s.Within, ownDir, name, s.BaseName)
	dir, err := s.store.Folder(ctx, s.store.Root+path.Dir(file))
	return dir, path.Base(file), err
}

// load returns nothing if the file is missing.
func (s shelter) load(ctx context.Context, name string) ([]byte, error) {
	dir, name, err := s.locate(ctx, name)
	if err != nil {
		return nil, err
	}
	return dir.Load(ctx, name)
}

// put makes a shared directory only if it is missing, because that syncs all its parents. If another process has made
// it, Format.Open makes it durable before a commit.
func (s shelter) put(ctx context.Context, name string, content []byte) error {
	dir, name, err := s.locate(ctx, name)
	if err != nil {
		return err
	}
	if s.BaseName == "" {
		if err := dir.Put(ctx, name, content); !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	if err := dir.Make(); err != nil {
		return err
	}
	return dir.Put(ctx, name, content)
}

func (s shelter) remove(ctx context.Context, name string) error {
	dir, name, err := s.locate(ctx, name)
	if err == nil {
		err = dir.Delete(ctx, name)
	}
	if err == nil && s.BaseName != "" && path.IsAbs(s.store.Root) { // only a disk has directories
		err = dir.Remove(ctx, "")
	}
	if isRefusal(err) {
		return nil
	}
	return err
}

// isRefusal reports whether a store does not allow a request. Some table buckets allow no shelter.
func isRefusal(err error) bool {
	class := fault.ClassOf(err)
	return err != nil && (class == fault.Permanent || class == fault.User)
}
