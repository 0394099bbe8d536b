package dirstore

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"fletch/fault"
	"fletch/internal/base/sys/durable"
	"fletch/internal/base/sys/vfs"
)

// PutNew makes a file atomically and durably, unless it exists. Unlike Swap, it also excludes other programs. In a
// store, the file may exist because the answer to an earlier request of this call was lost.
func (f Folder) PutNew(ctx context.Context, name string, content []byte) (made bool, err error) {
	if v, ok := f.Folder.(versioned); ok {
		return v.Swap(ctx, name, nil, content)
	}
	draft := draftName(name)
	if err := f.Put(ctx, draft, content); err != nil {
		return false, err
	}
	defer f.Delete(ctx, draft) //nolint:errcheck // readers ignore it
	if err = f.publish(draft, name); err != nil && !errors.Is(err, fs.ErrExist) {
		return false, err
	}
	return err == nil, durable.SyncDir(f.String())
}

// Sync makes the folder's visible files durable. A PutNew that fails or is killed may leave one that is not.
func (f Folder) Sync() error {
	if _, inStore := f.Folder.(versioned); inStore {
		return nil
	}
	return durable.SyncDir(f.String())
}

// CheckPutNew returns an error if the folder is in a file system where PutNew can't work.
func (f Folder) CheckPutNew(ctx context.Context) error {
	if _, inStore := f.Folder.(versioned); inStore {
		return nil
	}
	from, to := draftName("probe"), draftName("probe")
	file, err := f.Create(from)
	if err != nil {
		return err
	}
	return errors.Join(file.Commit(), f.publish(from, to), f.Delete(ctx, from, to))
}

func draftName(name string) string { return "." + name + "." + rand.Text() + ".tmp" }

// publish gives a draft a name, unless that exists. The draft may stay. NFS can do that only by a link, and many FUSE
// file systems only by a rename.
func (f Folder) publish(draft, name string) error {
	from, to := filepath.Join(f.String(), draft), filepath.Join(f.String(), name)
	err := vfs.Link(from, to)
	if vfs.IsLinkless(err) {
		err = vfs.Rename(from, to, vfs.NoReplace)
	}
	if errors.Is(err, errors.ErrUnsupported) {
		return fault.WithClass(fault.Permanent, fmt.Errorf("the file system of %s has neither hard links nor renames that "+
			"refuse to overwrite, and a commit needs one of them: use another one, or the URL of the mounted bucket", f))
	}
	return err
}
