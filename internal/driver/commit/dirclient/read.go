package dirclient

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"syscall"

	"fletch/fault"
	"fletch/internal/base/files/localfs"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/files/object"
	"fletch/internal/base/sys/vfs"
)

// hashedBytes is how much of each end of a file its version covers.
const hashedBytes = 64 << 10

// describe returns the size and the version of an open file.
//
// A version is a hash of the content, as in S3. Inodes and times would not do: a new file often gets the inode that the
// one before the last has freed, within the same tick of the clock. Of a long file, only the size, the time and both
// ends are hashed. The beginning of a manifest has the ID of its commit.
func describe(f vfs.File) (size int64, version string, _ error) {
	info, err := f.Stat()
	if err != nil {
		return 0, "", err
	}
	if info.IsDir() {
		return 0, "", object.ErrNotFound
	} else if !info.Mode().IsRegular() {
		return 0, "", notRegular(f.Name())
	}
	size, hash := info.Size(), sha256.New()
	var hashed io.Reader = io.NewSectionReader(f, 0, size)
	if size > 2*hashedBytes {
		fmt.Fprintln(hash, size, info.ModTime().Unix())
		end := io.NewSectionReader(f, size-hashedBytes, hashedBytes)
		hashed = io.MultiReader(io.LimitReader(hashed, hashedBytes), end)
	}
	_, err = io.Copy(hash, io.LimitReader(hashed, size)) // the limit keeps the buffer small
	return size, fmt.Sprintf("%x", hash.Sum(nil)[:16]), err
}

func notRegular(path string) error {
	return fault.Permanentf("%s", manifest.Foreign(path))
}

// open opens the file that has a key now.
func (c *Client) open(key string) (vfs.File, object.Object, error) {
	if c.path(key) == c.root {
		return nil, object.Object{}, object.ErrNotFound
	}
	if err := c.refresh(filepath.Dir(c.path(key))); err != nil {
		return nil, object.Object{}, err
	}
	return c.openCached(key)
}

// openCached opens a file that has a key, or has had it lately.
func (c *Client) openCached(key string) (vfs.File, object.Object, error) {
	path, is := c.path(key), object.Object{Key: key}
	f, err := vfs.OpenFile(path, os.O_RDONLY|syscall.O_NOFOLLOW|syscall.O_NONBLOCK, 0)
	if localfs.IsMissing(err) {
		return nil, is, object.ErrNotFound
	} else if err != nil {
		return nil, is, err
	}
	vfs.Revalidate(f)
	if is.Size, is.Version, err = describe(f); err != nil {
		return nil, is, errors.Join(err, f.Close())
	}
	return f, is, nil
}

// looks is how often a file must be missing before Stat believes it. It may only be hidden while the lock is held.
const looks = 3

// Stat implements object.Client.
func (c *Client) Stat(ctx context.Context, key string) (is object.Object, err error) {
	for look := 1; ; look++ {
		err = persist(ctx, func() (err error) {
			is, err = c.stat(key)
			return err
		})
		if !errors.Is(err, object.ErrNotFound) || look == looks || c.path(key) == c.root {
			return is, err
		}
		if err := c.Settle(ctx); err != nil {
			return is, err
		}
	}
}

func (c *Client) stat(key string) (object.Object, error) {
	f, is, err := c.open(key)
	if err == nil {
		err = f.Close()
	}
	if object.Ignore(err, object.ErrNotFound) == nil && c.path(key) != c.root {
		if err := c.sync(filepath.Dir(c.path(key))); err != nil {
			return object.Object{}, err
		}
	}
	return is, err
}

// Get implements object.Client.
func (c *Client) Get(ctx context.Context, key, version string, offset, length int64) (io.ReadCloser, error) {
	var f vfs.File
	var is object.Object
	err := persist(ctx, func() (err error) {
		if version == "" { // any will do
			if f, is, err = c.openCached(key); err == nil {
				return nil
			}
		}
		f, is, err = c.open(key)
		return err
	})
	if errors.Is(err, object.ErrNotFound) {
		if _, err = c.Stat(ctx, key); err == nil { // it was being replaced
			err = object.ErrChanged
		}
	}
	if err != nil {
		return nil, err
	}
	if version != "" && is.Version != version {
		return nil, errors.Join(object.ErrChanged, f.Close())
	}
	return section{io.NewSectionReader(f, offset, length), f}, nil
}

type section struct {
	io.Reader
	io.Closer
}
