package az

import (
	"bytes"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore/streaming"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/blob"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/bloberror"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/blockblob"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/container"

	"fletch/internal/base/files/object"
)

// A chunk is a staged block, and Complete commits a list of blocks. Azure keeps staged blocks by the name of their blob and knows no uploads. So
// all uploads of a key are one, and completing it discards the blocks of the others. Those write the same bytes, or belong to a stale process, or
// are repeated. Blocks that nobody commits vanish after a week.

// staged is the ID of every upload.
const staged = "staged"

// empty is the tag of a chunk without bytes, as there are no empty blocks.
const empty = "empty"

// Begin implements object.Client.
func (c *client) Begin(context.Context, string) (string, error) { return staged, nil }

// Upload implements object.Client. Each call makes a new block, so a late one can't change what an earlier one has returned.
func (c *client) Upload(ctx context.Context, key, _ string, number int, content []byte) (string, error) {
	if len(content) == 0 {
		return empty, nil
	}
	tag := base64.StdEncoding.EncodeToString(fmt.Appendf(nil, "%05d-%016x", number, rand.Uint64())) // all have the same length, as Azure asks
	options := &blockblob.StageBlockOptions{TransactionalValidation: blob.TransferValidationTypeComputeCRC64()}
	return tag, c.do(ctx, toWrite, key, func(ctx context.Context) error {
		_, err := c.container.NewBlockBlobClient(key).StageBlock(ctx, tag, streaming.NopCloser(bytes.NewReader(content)), options)
		return err
	})
}

// Complete implements object.Client. A blob that this has already made stays as it is, with its version.
func (c *client) Complete(ctx context.Context, key, _ string, tags []string) error {
	blocks := slices.DeleteFunc(slices.Clone(tags), func(tag string) bool { return tag == empty })
	if err := c.commit(ctx, key, blocks, isAbsent()); !errors.Is(err, object.ErrChanged) {
		return err
	}
	var is blockblob.GetBlockListResponse
	err := c.do(ctx, toRead, key, func(ctx context.Context) (err error) {
		is, err = c.container.NewBlockBlobClient(key).GetBlockList(ctx, blockblob.BlockListTypeCommitted, nil)
		return err
	})
	same := slices.EqualFunc(is.CommittedBlocks, blocks, func(b *blockblob.Block, tag string) bool { return value(b.Name) == tag })
	if err != nil || same && len(blocks) > 0 { // a blob that Put has written has no blocks either
		return err
	}
	return c.commit(ctx, key, blocks, nil)
}

func (c *client) commit(ctx context.Context, key string, blocks []string, when *blob.AccessConditions) error {
	return c.do(ctx, toWrite, key, func(ctx context.Context) error {
		_, err := c.container.NewBlockBlobClient(key).CommitBlockList(ctx, blocks, &blockblob.CommitBlockListOptions{AccessConditions: when})
		if bloberror.HasCode(err, bloberror.InvalidBlockList, bloberror.InvalidBlobOrBlock) {
			return notFound("upload of " + key)
		}
		return err
	})
}

// Abandon implements object.Client. Deleting a blob that has only staged blocks removes these. Another process may complete the blob at the same
// time, so the request has a condition that no completed blob meets.
func (c *client) Abandon(ctx context.Context, key, _ string) error {
	_, err := c.Stat(ctx, key)
	if !errors.Is(err, object.ErrNotFound) {
		return err // nil: it was completed
	}
	longAgo := time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)
	return c.deleteIf(ctx, key, &blob.AccessConditions{ModifiedAccessConditions: &blob.ModifiedAccessConditions{IfUnmodifiedSince: &longAgo}})
}

// Unfinished implements object.Client. Listings don't say which blobs have only staged blocks, but leave them out unless asked for them.
func (c *client) Unfinished(ctx context.Context, prefix string) ([]object.Upload, error) {
	all, err := c.keys(ctx, prefix, container.ListBlobsInclude{UncommittedBlobs: true})
	if err != nil || len(all) == 0 {
		return nil, err
	}
	complete, err := c.keys(ctx, prefix, container.ListBlobsInclude{})
	if err != nil {
		return nil, err
	}
	var found []object.Upload
	for key := range all {
		if !complete[key] {
			found = append(found, object.Upload{Key: key, ID: staged})
		}
	}
	return found, nil
}

func (c *client) keys(ctx context.Context, prefix string, include container.ListBlobsInclude) (map[string]bool, error) {
	found := map[string]bool{}
	for token := ""; ; {
		page, err := c.list(ctx, prefix, token, include)
		if err != nil {
			return nil, err
		}
		for _, o := range page.Objects {
			found[o.Key] = true
		}
		if token = page.Next; token == "" {
			return found, nil
		}
	}
}
