package az

import (
	"bytes"
	"context"
	"io"
	"net/url"
	"strings"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/streaming"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/blob"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/bloberror"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/blockblob"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/container"

	"fletch/internal/base/files/object"
)

// Limits implements object.Client.
func (c *client) Limits() object.Limits {
	u, err := url.Parse(c.endpoint)
	return object.Limits{TokensOnly: true, ThirdParty: err != nil || !isAzure(u)}
}

// List implements object.Client. Azure can't begin after a key.
func (c *client) List(ctx context.Context, prefix string, from object.Cursor) (object.Page, error) {
	return c.list(ctx, prefix, from.Token, container.ListBlobsInclude{Metadata: true})
}

func (c *client) list(ctx context.Context, prefix, token string, include container.ListBlobsInclude) (page object.Page, err error) {
	options := &container.ListBlobsFlatOptions{Prefix: &prefix, MaxResults: &c.pageKeys, Include: include}
	if token != "" {
		options.Marker = &token
	}
	var found container.ListBlobsFlatResponse
	err = c.do(ctx, toList, prefix, func(ctx context.Context) (err error) {
		found, err = c.container.NewListBlobsFlatPager(options).NextPage(ctx)
		return err
	})
	if err != nil {
		return page, err
	}
	for _, b := range found.Segment.BlobItems {
		if !isDirectory(b.Metadata) {
			page.Objects = append(page.Objects, object.Object{Key: *b.Name, Size: value(b.Properties.ContentLength), Version: version(b.Properties.ETag)})
		}
	}
	page.Next = value(found.NextMarker)
	return page, nil
}

// isDirectory reports whether a blob is an empty placeholder for a directory. Accounts with a hierarchical namespace have them, and so do those
// to which Hadoop has written.
func isDirectory(metadata map[string]*string) bool {
	for name, v := range metadata {
		if strings.EqualFold(name, "hdi_isfolder") {
			return strings.EqualFold(value(v), "true")
		}
	}
	return false
}

func value[T any](p *T) (v T) {
	if p != nil {
		v = *p
	}
	return v
}

// version returns an ETag without quotes, which only some answers have.
func version(tag *azcore.ETag) string { return strings.Trim(string(value(tag)), `"`) }

// has is the condition that a blob has a version.
func has(version string) *blob.AccessConditions {
	return &blob.AccessConditions{ModifiedAccessConditions: &blob.ModifiedAccessConditions{IfMatch: new(azcore.ETag(`"` + version + `"`))}}
}

// isAbsent is the condition that there is no blob.
func isAbsent() *blob.AccessConditions {
	return &blob.AccessConditions{ModifiedAccessConditions: &blob.ModifiedAccessConditions{IfNoneMatch: new(azcore.ETagAny)}}
}

// Get implements object.Client.
func (c *client) Get(ctx context.Context, key, version string, offset, length int64) (io.ReadCloser, error) {
	if length == 0 {
		return io.NopCloser(bytes.NewReader(nil)), nil // Azure takes a count of 0 for the rest
	}
	options := &blob.DownloadStreamOptions{Range: blob.HTTPRange{Offset: offset, Count: length}}
	if version != "" {
		options.AccessConditions = has(version)
	}
	var answer blob.DownloadStreamResponse
	err := c.do(ctx, toRead, key, func(ctx context.Context) (err error) {
		answer, err = c.container.NewBlobClient(key).DownloadStream(ctx, options)
		if bloberror.HasCode(err, bloberror.InvalidRange) { // it begins at the end, or the blob is empty
			answer.Body, err = io.NopCloser(bytes.NewReader(nil)), nil
		}
		return err
	})
	return answer.Body, err
}

// Stat implements object.Client.
func (c *client) Stat(ctx context.Context, key string) (found object.Object, err error) {
	err = c.do(ctx, toRead, key, func(ctx context.Context) error {
		is, err := c.container.NewBlobClient(key).GetProperties(ctx, nil)
		if err != nil {
			return err
		}
		if isDirectory(is.Metadata) {
			return notFound(key)
		}
		found = object.Object{Key: key, Size: value(is.ContentLength), Version: version(is.ETag)}
		return nil
	})
	return found, err
}

// Put implements object.Client.
func (c *client) Put(ctx context.Context, key string, content []byte, when object.Condition) (is string, err error) {
	options := &blockblob.UploadOptions{TransactionalValidation: blob.TransferValidationTypeComputeCRC64()}
	switch {
	case when.Absent:
		options.AccessConditions = isAbsent()
	case when.Version != "":
		options.AccessConditions = has(when.Version)
	}
	err = c.do(ctx, toWrite, key, func(ctx context.Context) error {
		answer, err := c.container.NewBlockBlobClient(key).Upload(ctx, streaming.NopCloser(bytes.NewReader(content)), options)
		is = version(answer.ETag)
		return err
	})
	return is, err
}

// Delete implements object.Client.
func (c *client) Delete(ctx context.Context, keys ...string) error {
	return object.ForEach(ctx, keys, object.Parallel, func(ctx context.Context, key string) error { return c.deleteIf(ctx, key, nil) })
}

// DeleteVersion implements object.Client.
func (c *client) DeleteVersion(ctx context.Context, key, version string) error {
	return c.deleteIf(ctx, key, has(version))
}

// deleteIf does nothing if the condition does not hold. Nil always holds.
func (c *client) deleteIf(ctx context.Context, key string, when *blob.AccessConditions) error {
	err := c.do(ctx, toDelete, key, func(ctx context.Context) error {
		_, err := c.container.NewBlobClient(key).Delete(ctx, &blob.DeleteOptions{AccessConditions: when})
		return err
	})
	return object.Ignore(object.Ignore(err, object.ErrNotFound), object.ErrChanged)
}
