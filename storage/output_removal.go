package storage

import (
	"context"
	"path/filepath"

	"fletch/internal/commit/manifest"
	"fletch/internal/plan"
	"fletch/internal/vfs"
)

// repairedOutput is a StoreOutput whose commits can remove parts.
type repairedOutput interface {
	CheckRemoval(ctx context.Context, r plan.Removal) error
}

// CheckRemoval returns an error that wraps ErrConflict if a file with rows that a repair removes was deleted or
// changed. It changes nothing.
//
// CheckRemoval is not an API: it is exported for Fletch's own packages.
func CheckRemoval(ctx context.Context, loc plan.Location, r plan.Removal) error {
	if o, err := storeOutput("list", loc); err != nil {
		return err
	} else if repaired, ok := o.(repairedOutput); ok {
		return repaired.CheckRemoval(ctx, r)
	} else if o != nil {
		return permanentf("the store of %s can't remove rows", loc.Path)
	}
	if len(r.Files) == 0 {
		return nil
	}
	dir, err := localPath(loc.Path)
	if err != nil {
		return err
	}
	m, err := readManifest(dir)
	if err == nil {
		_, err = m.Removable(r, sizesIn(dir))
	}
	return err
}

func sizesIn(dir string) manifest.Sizes {
	return func(name string) (int64, bool, error) {
		info, err := vfs.Lstat(filepath.Join(dir, name))
		if isMissing(err) {
			return 0, false, nil
		} else if err != nil {
			return 0, false, err
		}
		return info.Size(), true, nil
	}
}
