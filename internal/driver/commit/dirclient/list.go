package dirclient

import (
	"context"
	"errors"
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"fletch/internal/base/files/localfs"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/files/object"
	"fletch/internal/base/sys/durable"
	"fletch/internal/base/sys/vfs"
)

// List implements object.Client. A version would cost a read of each file, so only the quarantine has one. It is the
// only listed file that the protocol reads and also replaces.
func (c *Client) List(ctx context.Context, prefix string, from object.Cursor) (page object.Page, _ error) {
	if err := c.Settle(ctx); err != nil { // a dead process may have left a file hidden
		return page, err
	}
	dir, start := path.Split(prefix)
	err := persist(ctx, func() (err error) {
		if err = c.refresh(c.path(dir)); err == nil {
			page.Objects, err = c.list(ctx, nil, dir, start)
		}
		return err
	})
	page.Objects = slices.DeleteFunc(page.Objects, func(o object.Object) bool { return o.Key <= from.After })
	slices.SortFunc(page.Objects, func(a, b object.Object) int { return strings.Compare(a.Key, b.Key) })
	return page, err
}

// list appends the objects below the entries of a directory whose names begin with start. key is that of the directory,
// and is empty or ends in a slash.
func (c *Client) list(ctx context.Context, found []object.Object, key, start string) ([]object.Object, error) {
	if err := context.Cause(ctx); err != nil {
		return nil, err
	}
	dir, err := vfs.OpenDir(c.path(key))
	if localfs.IsMissing(err) {
		return found, nil
	} else if err != nil {
		return nil, err
	}
	defer dir.Close()
	entries, err := dir.ReadDir(-1)
	if err != nil {
		return nil, err
	}
	for _, e := range entries {
		switch below := key + e.Name(); {
		case !strings.HasPrefix(e.Name(), start), vfs.IsHidden(e.Name()):
		case !e.IsDir():
			found, err = c.appendFile(found, dir, e, below)
		case c.path(below) != c.uploads && c.path(below) != c.locks:
			found, err = c.list(ctx, found, below+"/", "")
		}
		if err != nil {
			return nil, err
		}
	}
	return found, syncDir(c.path(key), durable.SyncDirToDrive)
}

// appendFile appends an entry of a directory, unless it has been removed.
func (c *Client) appendFile(
	found []object.Object, dir vfs.File, e fs.DirEntry, key string,
) (_ []object.Object, err error) {
	is := object.Object{Key: key}
	switch {
	case !e.Type().IsRegular():
		return nil, notRegular(c.path(key))
	case e.Name() == manifest.QuarantineName:
		is, err = c.stat(key)
	case strings.HasPrefix(e.Name(), "part-") && !strings.Contains(key, manifest.StagingName+"/"):
		is.Size = object.UnknownSize
	default:
		is.Size, _, err = dir.StatEntry(e.Name())
	}
	if localfs.IsMissing(err) || errors.Is(err, object.ErrNotFound) {
		return found, nil
	}
	return append(found, is), err
}

// Size implements object.FileClient.
func (c *Client) Size(_ context.Context, key string) (int64, error) {
	info, err := vfs.Lstat(c.path(key))
	if localfs.IsMissing(err) {
		return 0, object.ErrNotFound
	} else if err != nil {
		return 0, explain(err)
	}
	return info.Size(), nil
}

// Unfinished implements object.Client. It also returns the drafts of Put.
func (c *Client) Unfinished(ctx context.Context, prefix string) (found []object.Upload, _ error) {
	dir, _ := path.Split(prefix)
	err := persist(ctx, func() (err error) {
		if err = c.refresh(filepath.Join(c.uploads, dir)); err == nil {
			found, err = c.unfinished(dir)
		}
		return err
	})
	return slices.DeleteFunc(found, func(u object.Upload) bool { return !strings.HasPrefix(u.Key, prefix) }), err
}

func (c *Client) unfinished(key string) (found []object.Upload, _ error) {
	entries, err := vfs.ReadDir(filepath.Join(c.uploads, key))
	if err != nil && !localfs.IsMissing(err) {
		return nil, err
	}
	for _, e := range entries {
		if e.IsDir() {
			below, err := c.unfinished(key + e.Name() + "/")
			if err != nil {
				return nil, err
			}
			found = append(found, below...)
		} else if base, id, ok := parseUpload(e.Name()); ok {
			found = append(found, object.Upload{Key: key + base, ID: id})
		}
	}
	return found, nil
}
