package backend

import (
	"context"
	"errors"
	"io"
	"net/url"
	"path"
	"slices"
	"strings"

	"fletch/internal/base/files/object"
	"fletch/internal/base/files/object/objecttest"
	"fletch/internal/base/files/object/retry"
	"fletch/test/runsim/internal/sched"
)

const scheme = "sim"

// client implements object.Client for the process that is running. All objects are too small for multipart uploads.
type client struct {
	*objecttest.Memory
	call Caller
}

// running is the only client, because package object keeps it for the life of the program.
var running client

func init() {
	object.Register(scheme, func(context.Context, string, url.Values) (object.Client, error) { return &running, nil })
}

// Connect sends all requests for the bucket through a process, until it is called for another one.
func (b *Bucket) Connect(call Caller) { running = client{&b.memory, call} }

// request makes a remote call, unless ctx has ended.
func request[T any](ctx context.Context, call Caller, c sched.Call, perform func() (T, error)) (none T, _ error) {
	if err := context.Cause(ctx); err != nil {
		return none, err
	}
	var result T
	c.Remote = true
	err := call(c, func() (err error) {
		result, err = perform()
		return err
	})
	if err != nil {
		return none, err
	}
	return result, nil
}

// update is request for a write without a result.
func update(ctx context.Context, call Caller, c sched.Call, perform func() error) error {
	c.Writes = true
	_, err := request(ctx, call, c, func() (struct{}, error) { return struct{}{}, perform() })
	return err
}

func (c *client) List(ctx context.Context, prefix string, from object.Cursor) (object.Page, error) {
	return request(ctx, c.call, sched.Call{Name: "LIST", Target: prefix}, func() (object.Page, error) {
		return c.Memory.List(ctx, prefix, from)
	})
}

func (c *client) Get(ctx context.Context, key, version string, offset, length int64) (io.ReadCloser, error) {
	return request(ctx, c.call, sched.Call{Name: "GET", Target: key}, func() (io.ReadCloser, error) {
		return c.Memory.Get(ctx, key, version, offset, length)
	})
}

func (c *client) Stat(ctx context.Context, key string) (object.Object, error) {
	return request(ctx, c.call, sched.Call{Name: "HEAD", Target: key}, func() (object.Object, error) {
		return c.Memory.Stat(ctx, key)
	})
}

func (c *client) Put(ctx context.Context, key string, content []byte, when object.Condition) (string, error) {
	content = slices.Clone(content) // the request may outlive this call
	commits := path.Base(key) == manifestName || isTableCommit(key)
	call := sched.Call{Name: "PUT", Target: key, Writes: true, Commits: commits}
	version, err := request(ctx, c.call, call, func() (string, error) { return c.Memory.Put(ctx, key, content, when) })
	if errors.Is(err, sched.ErrInjected) {
		err = retry.Transient(err, 0) // it may still land
	}
	return version, err
}

func (c *client) Delete(ctx context.Context, keys ...string) error {
	keys = slices.Sorted(slices.Values(keys))
	return update(ctx, c.call, sched.Call{Name: "DELETE", Target: strings.Join(keys, " ")}, func() error {
		return c.Memory.Delete(ctx, keys...)
	})
}

func (c *client) DeleteVersion(ctx context.Context, key, version string) error {
	return update(ctx, c.call, sched.Call{Name: "DELETE", Target: key}, func() error {
		return c.Memory.DeleteVersion(ctx, key, version)
	})
}
