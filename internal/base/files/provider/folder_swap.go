package provider

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"io/fs"
	"path/filepath"

	"fletch/fault"
	"fletch/internal/base/plan"
	"fletch/internal/base/sys/durable"
	"fletch/internal/base/sys/vfs"
)

// IgnoresConditions implements Folder.
func (LocalFolder) IgnoresConditions(context.Context) (bool, error) { return false, nil }

// Load implements Folder.
func (f LocalFolder) Load(ctx context.Context, name string) ([]byte, error) {
	file, err := f.Open(ctx, name)
	if errors.Is(err, ErrGone) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	value := make([]byte, min(file.Size(), MaxValueBytes+1))
	_, err = file.ReadAt(value, 0)
	return value, errors.Join(err, file.Close())
}

// Swap implements Folder.
//
// A rename has no condition, but it needs its source and the directory of its target. So each call makes its unfinished
// file, removes those of all other calls, and only then compares. Of two calls, either one sees what the other has
// done, or one has lost its file.
func (f LocalFolder) Swap(ctx context.Context, name string, old, next []byte) error {
	if len(old) == 0 {
		if err := f.Make(); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	prefix := unfinishedPrefix + name + "."
	own := prefix + rand.Text()
	ready := func() error {
		if err := f.removeUnfinished(prefix, own); err != nil {
			return err
		}
		is, err := f.Load(ctx, name)
		if err == nil && !bytes.Equal(is, old) {
			return plan.ErrConflict
		}
		return err
	}
	var err error
	if len(next) > 0 {
		err = f.put(own, name, next, ready)
	} else {
		err = f.takeAway(own, name, ready)
	}
	if errors.Is(err, fs.ErrNotExist) { // another call has removed the unfinished file, or the empty directory
		return errors.Join(plan.ErrConflict, err)
	}
	return err
}

// takeAway is put for a removal. It makes unfinished a directory, and moves the file into that.
func (f LocalFolder) takeAway(unfinished, name string, ready func() error) error {
	dir := f.path(unfinished)
	if err := vfs.Mkdir(dir, 0o777); err != nil {
		return f.explain(err)
	}
	err := ready()
	if err == nil {
		if err = vfs.Rename(f.path(name), filepath.Join(dir, name), vfs.Replace); err == nil {
			err = f.syncRename()
		}
		err = f.explain(err)
	}
	return errors.Join(err, f.explain(vfs.RemoveAll(dir)))
}

// PutNew implements Folder.
func (f LocalFolder) PutNew(ctx context.Context, name string, content []byte) (made bool, err error) {
	draft := draftName(name)
	if err := f.Put(ctx, draft, content); err != nil {
		return false, err
	}
	defer f.Delete(ctx, draft) //nolint:errcheck // readers ignore it
	if err = f.publish(draft, name); err != nil && !errors.Is(err, fs.ErrExist) {
		return false, err
	}
	return err == nil, durable.SyncDir(f.dir)
}

// CheckPutNew returns an error if the folder is in a file system where PutNew can't work.
func (f LocalFolder) CheckPutNew(ctx context.Context) error {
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
func (f LocalFolder) publish(draft, name string) error {
	err := vfs.Link(f.path(draft), f.path(name))
	if vfs.IsLinkless(err) {
		err = vfs.Rename(f.path(draft), f.path(name), vfs.NoReplace)
	}
	if errors.Is(err, errors.ErrUnsupported) {
		return fault.Permanentf("the file system of %s has neither hard links nor renames that refuse to overwrite, "+
			"and a commit needs one of them: use another one, or the URL of the mounted bucket", f)
	}
	return err
}
