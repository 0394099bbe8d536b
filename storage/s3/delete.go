package s3

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/aws/smithy-go"

	"fletch/internal/base/files/object"
)

const (
	batchKeys = 1000 // the most that a request may delete
	batches   = 4    // at once: S3 counts each key of a batch towards its rate limit
)

// Delete implements object.Client. The first batch goes alone, to find out whether the store accepts batches.
func (c *client) Delete(ctx context.Context, keys ...string) error {
	first := keys[:min(len(keys), batchKeys)]
	if err := c.deleteBatch(ctx, first); err != nil {
		return err
	}
	return object.ForEach(ctx, slices.Collect(slices.Chunk(keys[len(first):], batchKeys)), batches, c.deleteBatch)
}

func (c *client) deleteBatch(ctx context.Context, keys []string) error {
	if len(keys) <= 1 || c.noBatches.Load() || slices.ContainsFunc(keys, invalidInXML) {
		return c.deleteEach(ctx, keys)
	}
	err := c.call(ctx, "s3:DeleteObject", keys[0], func(ctx context.Context) error {
		request := &types.Delete{Quiet: aws.Bool(true)}
		for _, key := range keys {
			request.Objects = append(request.Objects, types.ObjectIdentifier{Key: &key})
		}
		out, err := c.s3.DeleteObjects(ctx, &s3.DeleteObjectsInput{Bucket: &c.bucket, Delete: request})
		if err != nil {
			return err
		}
		for _, e := range out.Errors {
			if code := aws.ToString(e.Code); code != "NoSuchKey" {
				return &smithy.GenericAPIError{Code: code, Message: aws.ToString(e.Key) + ": " + aws.ToString(e.Message)}
			}
		}
		return nil
	})
	if expired[code(err)] {
		return err
	}
	switch status(err) {
	case http.StatusBadRequest, http.StatusMethodNotAllowed, http.StatusLengthRequired, http.StatusNotImplemented:
		// The store does not know this request, or wants another checksum with it.
		c.noBatches.Store(true)
		return c.deleteEach(ctx, keys)
	}
	return err
}

// invalidInXML reports whether a key has characters that XML can't hold.
func invalidInXML(key string) bool {
	return strings.ContainsFunc(key, func(r rune) bool { return r < ' ' || r == '\uFFFD' || r == '\uFFFE' || r == '\uFFFF' })
}

func (c *client) deleteEach(ctx context.Context, keys []string) error {
	return object.ForEach(ctx, keys, object.Parallel/batches, func(ctx context.Context, key string) error {
		_, err := send(ctx, c, "s3:DeleteObject", key, c.s3.DeleteObject, &s3.DeleteObjectInput{Bucket: &c.bucket, Key: &key})
		return err
	})
}

// DeleteVersion implements object.Client. A store that does not know the condition removes what is there.
func (c *client) DeleteVersion(ctx context.Context, key, version string) error {
	// The removal of a missing object succeeds with either form of the ETag, so nothing is learnt for the next request.
	err := c.ifMatch(ctx, new(matchForm), key, version, func(match *string) error {
		request := &s3.DeleteObjectInput{Bucket: &c.bucket, Key: &key, IfMatch: match}
		_, err := send(ctx, c, "s3:DeleteObject", key, c.s3.DeleteObject, request)
		return err
	})
	if errors.Is(err, object.ErrChanged) || errors.Is(err, object.ErrNotFound) {
		return nil
	}
	if errors.Is(err, errors.ErrUnsupported) {
		return c.Delete(ctx, key)
	}
	return err
}
