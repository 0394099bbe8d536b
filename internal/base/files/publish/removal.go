package publish

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"

	"fletch/internal/base/files/dirmerge"
	"fletch/internal/base/files/ledger"
	"fletch/internal/base/files/localfs"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/plan"
	"fletch/internal/base/sys/durable"
	"fletch/internal/base/sys/vfs"
)

// CheckRemovable returns an error unless an output has the files that a repair removes.
func CheckRemovable(ctx context.Context, loc plan.Location, r plan.Removal) error {
	o, dir, err := locate("list", loc)
	if err != nil || len(r.Files) == 0 {
		return err
	} else if o != nil {
		return o.CheckRemoval(ctx, r)
	}
	m, err := readManifest(dir)
	if err == nil {
		_, err = m.Removable(r, sizesIn(dir))
	}
	return err
}

// CheckPartitions returns the error that the commit of a job's staged parts would meet in the partitions that it
// replaces. It changes nothing.
func CheckPartitions(ctx context.Context, c *ledger.Commit, jobID string, loc plan.Location, parts []plan.Part) error {
	store, dir, err := locate(jobID, loc)
	if err != nil {
		return err
	}
	var files []ListedFile
	var present []string
	if store != nil {
		files, present, err = store.ListFiles(ctx, parts)
	} else {
		files, present, err = listFiles(jobID, dir, loc, parts)
	}
	if err == nil {
		_, _, err = c.ReplacePartitions(ctx, partitionsOf(files), present)
	}
	return err
}

// listFiles is StoreOutput.ListFiles for an output that is published by rename.
func listFiles(jobID, dir string, loc plan.Location, parts []plan.Part) ([]ListedFile, []string, error) {
	o := dirOutputAt(dir, loc, processStaging(dir, jobID))
	if localfs.IsRemoved(o.staging.dir) { // it is a cluster's job
		o.staging = reservationOf(dir, jobID)
	}
	files, err := o.expandLists(parts)
	if err != nil || localfs.IsRemoved(dir) {
		return files, nil, err
	}
	present, err := dirmerge.TakeSnapshot(dir)
	return files, present.Files(), err
}

func sizesIn(dir string) manifest.Sizes {
	return func(name string) (int64, bool, error) {
		info, err := vfs.Lstat(filepath.Join(dir, name))
		if localfs.IsMissing(err) {
			return 0, false, nil
		} else if err != nil {
			return 0, false, err
		}
		return info.Size(), true, nil
	}
}

// remove removes parts from the directory that becomes the output, which has the links of a snapshot.
func (o *dirOutput) remove(names []string, ready string, linked dirmerge.Snapshot) error {
	removed, err := unlinkParts(ready, linked, names)
	if err != nil {
		return err
	}
	return removed.Write(o.staging.snapshotPath(removedName, ready))
}

// unlinkParts removes parts, and the directories that they leave empty. It returns both. The caller syncs root.
func unlinkParts(root string, linked dirmerge.Snapshot, names []string) (dirmerge.Snapshot, error) {
	removed, directories := dirmerge.Snapshot{}, map[string]bool{}
	for _, name := range names {
		id, exists := linked[name]
		if !exists {
			continue
		}
		if err := dirmerge.WithPathBelow(root, name, vfs.Remove); err != nil {
			return nil, err
		}
		removed[name] = id
		for _, dir := range dirmerge.ParentsOf(name) {
			directories[dir] = true
		}
	}
	for _, dir := range slices.Backward(slices.Sorted(maps.Keys(directories))) {
		err := dirmerge.WithPathBelow(root, dir, vfs.Rmdir)
		if err == nil {
			removed[dir] = dirmerge.FileID{}
		} else if errors.Is(err, fs.ErrExist) { // it has other files
			err = durable.SyncDirToDrive(filepath.Join(root, dir))
		}
		if err != nil {
			return nil, err
		}
	}
	return removed, nil
}
