package dirclient

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"fletch/fault"
	"fletch/internal/base/files/localfs"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/files/object"
	"fletch/internal/base/sys/audience"
	"fletch/internal/base/sys/vfs"
)

// uploadForm matches the name of an upload's file, which no glob for parts matches: the key's last element and the ID.
var uploadForm = regexp.MustCompile(`^\.([^/]+)\.([A-Z2-7]{26})$`)

func parseUpload(name string) (base, id string, ok bool) {
	match := uploadForm.FindStringSubmatch(name)
	if match == nil {
		return "", "", false
	}
	return match[1], match[2], true
}

func newID() string { return rand.Text()[:26] }

// uploadPath returns the path of an upload's file. The ID may come from a staged record, which a job's code can write.
func (c *Client) uploadPath(key, id string) (string, error) {
	name := "." + filepath.Base(key) + "." + id
	if _, is, _ := parseUpload(name); is != id || id == "" {
		return "", fault.Permanentf("%q is not the ID of an upload", id)
	}
	return filepath.Join(c.uploads, filepath.Dir(key), name), nil
}

// upload implements object.Stream.
type upload struct {
	vfs.File
	client *Client
	id     string
	closed bool
}

// Stream implements object.FileClient.
func (c *Client) Stream(ctx context.Context, key string) (object.Stream, error) {
	var u *upload
	err := persist(ctx, func() (err error) {
		u, err = c.create(key, c.modelsOf(key))
		return err
	})
	if err != nil {
		return nil, err
	}
	return u, nil
}

// modelsOf returns the files and directories that limit who may read the file with a key.
func (c *Client) modelsOf(key string) []string {
	if !manifest.HoldsQuarantine(key) {
		return nil
	}
	return append([]string{c.path(manifest.QuarantineName)}, c.otherOutputs...)
}

func (c *Client) create(key string, models []string) (*upload, error) {
	id := newID()
	path, err := c.uploadPath(key, id)
	if err == nil {
		err = c.make(filepath.Dir(path))
	}
	if err != nil {
		return nil, err
	}
	f, err := audience.Create(path, os.O_RDWR, models)
	if err != nil {
		return nil, err
	}
	return &upload{File: f, client: c, id: id}, nil
}

func (u *upload) Upload() string { return u.id }

func (u *upload) Finish() error {
	if err := errors.Join(vfs.SyncToDrive(u.File), u.Close()); err != nil {
		return err
	}
	return u.client.syncToDrive(filepath.Dir(u.Name()))
}

func (u *upload) Close() error {
	if u.closed {
		return nil
	}
	u.closed = true
	return u.File.Close()
}

// Begin implements object.Client: use Stream.
func (*Client) Begin(context.Context, string) (string, error) { return "", errors.ErrUnsupported }

// Upload implements object.Client: use Stream.
func (*Client) Upload(context.Context, string, string, int, []byte) (string, error) {
	return "", errors.ErrUnsupported
}

// Complete implements object.Client.
func (c *Client) Complete(ctx context.Context, key, id string, _ []string) error {
	path, err := c.uploadPath(key, id)
	if err != nil {
		return err
	}
	err = persist(ctx, func() error {
		err := c.install(ctx, path, key, object.Condition{})
		if err == nil {
			vfs.Remove(path) //nolint:errcheck // otherwise a clean-up abandons it
		} else if localfs.IsGone(err) {
			return cmp.Or(c.findUpload(path), err)
		}
		return err
	})
	if object.Ignore(err, object.ErrNotFound) != nil || strings.HasPrefix(c.path(key), c.staging+"/") {
		return err
	}
	// Also if another call has completed it: country=de may have gone into country=DE.
	return cmp.Or(c.spellings.Check(c.root, filepath.Dir(key)), err)
}

// findUpload returns object.ErrNotFound if the file of an upload does not exist.
func (c *Client) findUpload(path string) error {
	err := c.refresh(filepath.Dir(path))
	if err == nil {
		_, err = vfs.Lstat(path)
	}
	if localfs.IsMissing(err) {
		return object.ErrNotFound
	}
	return err
}

// Abandon implements object.Client.
func (c *Client) Abandon(ctx context.Context, key, id string) error {
	path, err := c.uploadPath(key, id)
	if err != nil {
		return err
	}
	defer c.tidy()
	if err := persist(ctx, func() error { return c.remove(filepath.Dir(path), path) }); err != nil {
		return err
	}
	return c.Settle(ctx) // a stalled Complete may have a link to the file in its lock directory
}
