// Package object makes a publish.Store of an object store: it lists, reads ahead, and publishes outputs without a rename. Stores differ
// only in their Client. It knows keys and bytes, not protocols.
package object

import (
	"cmp"
	"context"
	"errors"
	"io"
	"sync"

	"golang.org/x/sync/errgroup"
)

// Client talks to one bucket. All its methods may be called by several goroutines at once.
//
// Each method retries with backoff while the store throttles, fails or can't be reached. So an error is either permanent or has lasted as
// long as a job should wait. Errors say which permission or setting is missing, and what to do. They wrap one of the errors below if it
// applies, or errors.ErrUnsupported if the store accepts no such request. They never contain credentials.
type Client interface {
	// Limits says how the bucket differs from most others. It sends no request.
	Limits() Limits
	// List returns at most one page of the objects whose keys begin with prefix, in the order of their keys' bytes. The first call has the zero
	// Cursor.
	List(ctx context.Context, prefix string, from Cursor) (Page, error)
	// Get returns the bytes of an object from offset on, at most length of them. If the object does not have the version, the error is
	// ErrChanged. An empty version matches any. The returned reader may end early, and fails if no data arrives for a minute.
	Get(ctx context.Context, key, version string, offset, length int64) (io.ReadCloser, error)
	// Stat returns an object, or ErrNotFound.
	Stat(ctx context.Context, key string) (Object, error)
	// Put stores a small object atomically and returns its version. If the condition does not hold, the error is ErrChanged. That also
	// happens if an earlier try of the same call succeeded but its response was lost. If the write may still land,
	// the error is marked retry.Transient.
	Put(ctx context.Context, key string, content []byte, when Condition) (version string, err error)
	// Delete removes objects. Missing objects are not an error.
	Delete(ctx context.Context, keys ...string) error
	// DeleteVersion removes an object only if it has this version. Otherwise it does nothing, which is not an error.
	DeleteVersion(ctx context.Context, key, version string) error

	// Begin starts a multipart upload. Its parts are called chunks here, because an output has parts too. The object is invisible until
	// Complete.
	Begin(ctx context.Context, key string) (upload string, err error)
	// Upload stores a chunk. Chunks are numbered from 0. Each has at least MinChunk bytes, except the last one, which may be empty. A chunk that is
	// stored again replaces the earlier one. It returns the chunk's tag, which Complete needs.
	Upload(ctx context.Context, key, upload string, number int, content []byte) (tag string, err error)
	// Complete assembles the object from all chunks, and replaces one that has the key. If it does not know the upload, the error is ErrNotFound:
	// it was abandoned, or completed by an earlier call.
	Complete(ctx context.Context, key, upload string, tags []string) error
	// Abandon removes the chunks of an upload that was not completed. An unknown upload is not an error.
	Abandon(ctx context.Context, key, upload string) error
	// Unfinished returns uploads below a prefix that were neither completed nor abandoned. A store that removes them by itself may return none.
	Unfinished(ctx context.Context, prefix string) ([]Upload, error)
}

// ForEach calls request for each item, for at most limit of them at once. It returns the first error, which also ends the context of the others.
func ForEach[T any](ctx context.Context, items []T, limit int, request func(context.Context, T) error) error {
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(limit)
	for _, item := range items {
		g.Go(func() error { return request(ctx, item) })
	}
	return g.Wait()
}

// together calls independent requests at once. It waits for all of them, and returns the first error in the order of its arguments.
func together(requests ...func() error) error {
	errs := make([]error, len(requests))
	var all sync.WaitGroup
	for i, request := range requests {
		all.Go(func() { errs[i] = request() })
	}
	all.Wait()
	return cmp.Or(errs...)
}

// Limits are the differences of a bucket from most others.
type Limits struct {
	// Unordered means that the store lists objects in no order. List still sorts them, but needs many requests for that. So a page does not show
	// the bucket at one moment, and a prefix that does not end in a slash costs as much as its whole directory.
	Unordered bool
	// TokensOnly means that List ignores Cursor.After.
	TokensOnly bool
	// ChunkBytes is the size that all chunks but the last one must have. 0: sizes may differ.
	ChunkBytes int
	// ThirdParty means that the server is not that of the cloud whose protocol it speaks, so its conditional writes are probed.
	ThirdParty bool
}

// Object is an object as a listing shows it.
type Object struct {
	Key     string
	Size    int64
	Version string // differs for each content: an ETag or a generation
}

// Cursor says where a page begins.
type Cursor struct {
	// Token is the Next of the page before. Empty: the first page.
	Token string
	// After asks for a page that begins with the first key after this one, instead of Token. A store that can't do that uses Token.
	After string
	// Enough lets an Unordered store stop once it has this many objects, which need not be the first ones. If there may be more, Next is set, but
	// the listing can't be continued. 0: no limit.
	Enough int
}

// Page is a part of a listing.
type Page struct {
	Objects []Object
	Next    string // the Token of the next page; empty after the last one
}

// Upload is an upload that was begun.
type Upload struct{ Key, ID string }

// Condition says when Put replaces an object. The zero value means always.
type Condition struct {
	Absent  bool   // only if there is none
	Version string // only if it has this version
}

// MinChunk is the smallest size of a chunk that all stores accept, in bytes, and MaxChunks the most chunks that an object may have.
const (
	MinChunk  = 5 << 20
	MaxChunks = 10_000
)

// EqualChunks is how many chunks of an object have the same size in any store: 54 GiB in all.
const EqualChunks = 7000

// Errors of a Client.
var (
	ErrNotFound = errors.New("it does not exist")
	ErrChanged  = errors.New("it has changed")
	// ErrDamaged is returned by a reader whose checksum does not match at the end.
	ErrDamaged = errors.New("the bytes were damaged on their way")
)

// Ignore returns err, unless it is the one that is equivalent to success.
func Ignore(err, harmless error) error {
	if errors.Is(err, harmless) {
		return nil
	}
	return err
}
