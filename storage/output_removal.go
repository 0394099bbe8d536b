package storage

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"fletch/fault"
	"fletch/internal/files/manifest"
	"fletch/internal/plan"
	"fletch/internal/sys/durable"
	"fletch/internal/sys/vfs"
)

// repairedOutput is a StoreOutput whose commits can remove parts.
type repairedOutput interface {
	CheckRemoval(ctx context.Context, r plan.Removal) error
}

// CheckRemoval returns an error that wraps ErrConflict if a file with rows that a repair removes was deleted or
// changed, and another if a rebuild would leave rows behind. It changes nothing.
//
// CheckRemoval is not an API: it is exported for Fletch's own packages.
func CheckRemoval(ctx context.Context, loc plan.Location, r plan.Removal) error {
	if r.All {
		if err := checkAllNamed(ctx, loc); err != nil {
			return err
		}
	}
	if o, err := storeOutput("list", loc); err != nil {
		return err
	} else if repaired, ok := o.(repairedOutput); ok {
		return repaired.CheckRemoval(ctx, r)
	} else if o != nil {
		return fault.Permanentf("the store of %s can't remove rows", loc.Path)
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

// checkAllNamed returns an error if an output has data files that its manifest lacks, as after a compaction by another
// program. A rebuild removes only parts, so it would double their rows.
func checkAllNamed(ctx context.Context, loc plan.Location) error {
	m, err := manifestAt(ctx, loc.Path)
	if err != nil {
		return err
	}
	files, err := unnamedFiles(ctx, loc, m)
	for _, f := range files {
		if base := filepath.Base(f.Name); strings.HasPrefix(base, "part-") || strings.HasSuffix(base, loc.Suffix) {
			return fault.Permanentf("it has data files of other programs, such as %s, whose rows may be doubled: move "+
				"them away", f.Name)
		}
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

// remove makes a repair's removal in the directory that becomes the output. That has the links of a snapshot, to the
// files of an output with the manifest m.
func (o *dirOutput) remove(r plan.Removal, ready string, linked snapshot, m manifest.Manifest) error {
	names, err := m.Removable(r, sizesIn(ready))
	if err != nil {
		return err
	}
	removed, err := unlinkParts(ready, linked, names)
	if err != nil {
		return err
	}
	if err := removed.write(o.staging.snapshotPath(removedName, ready)); err != nil {
		return err
	}
	return o.removeQuarantined(r, filepath.Join(ready, quarantineName))
}

// unlinkParts removes parts, and the directories that they leave empty. It returns both. The caller syncs root.
func unlinkParts(root string, linked snapshot, names []string) (snapshot, error) {
	removed, directories := snapshot{}, map[string]bool{}
	for _, name := range names {
		id, exists := linked[name]
		if !exists {
			continue
		}
		if err := withPathBelow(root, name, vfs.Remove); err != nil {
			return nil, err
		}
		removed[name] = id
		for _, dir := range parentsOf(name) {
			directories[dir] = true
		}
	}
	for _, dir := range slices.Backward(slices.Sorted(maps.Keys(directories))) {
		err := withPathBelow(root, dir, vfs.Rmdir)
		if err == nil {
			removed[dir] = fileID{}
		} else if errors.Is(err, fs.ErrExist) { // it has other files
			err = durable.SyncDirToDrive(filepath.Join(root, dir))
		}
		if err != nil {
			return nil, err
		}
	}
	return removed, nil
}

// removeQuarantined replaces a link to the output's quarantine by what a repair leaves of it.
func (o *dirOutput) removeQuarantined(r plan.Removal, link string) error {
	f, err := vfs.OpenRegular(link)
	if isMissing(err) {
		return nil
	} else if err != nil {
		return err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	switch left, err := manifest.RemainderOf(f, info.Size(), r); {
	case err != nil:
		return err
	case left.Size() == 0:
		return vfs.Remove(link)
	case left.Size() < info.Size():
		return o.writeAtomically(link, left.Copy, link)
	}
	return nil
}
