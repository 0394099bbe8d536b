package s3

import (
	"bytes"
	"context"
	"fmt"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"

	"fletch/fault"
	"fletch/internal/base/files/object"
	"fletch/internal/base/files/object/retry"
)

// Begin implements object.Client.
func (c *client) Begin(ctx context.Context, key string) (string, error) {
	begun, err := send(ctx, c, "s3:PutObject", key, c.s3.CreateMultipartUpload, &s3.CreateMultipartUploadInput{
		Bucket: &c.bucket, Key: &key, ServerSideEncryption: c.encryption.algorithm, SSEKMSKeyId: c.encryption.key,
	})
	if err != nil {
		return "", err
	}
	return aws.ToString(begun.UploadId), nil
}

// numbered returns the number that a chunk has in the store.
func numbered(chunk int) *int32 { return aws.Int32(int32(chunk) + 1) } //nolint:gosec // there are at most object.MaxChunks

// Upload implements object.Client.
func (c *client) Upload(ctx context.Context, key, upload string, number int, content []byte) (string, error) {
	var stored *s3.UploadPartOutput
	err := c.upload(ctx, key, content, func(ctx context.Context, sum *string) (err error) {
		stored, err = c.s3.UploadPart(ctx, &s3.UploadPartInput{
			Bucket: &c.bucket, Key: &key, UploadId: &upload, PartNumber: numbered(number), Body: bytes.NewReader(content), ContentMD5: sum,
		})
		return err
	})
	if err != nil {
		return "", err
	}
	return version(stored.ETag), nil
}

// Complete implements object.Client.
func (c *client) Complete(ctx context.Context, key, upload string, tags []string) error {
	chunks := &types.CompletedMultipartUpload{}
	for i, tag := range tags {
		chunks.Parts = append(chunks.Parts, types.CompletedPart{PartNumber: numbered(i), ETag: etag(tag)})
	}
	request := &s3.CompleteMultipartUploadInput{Bucket: &c.bucket, Key: &key, UploadId: &upload, MultipartUpload: chunks}
	_, err := send(retry.Slow(ctx), c, "s3:PutObject", key, c.s3.CompleteMultipartUpload, request)
	if code(err) != "InvalidPart" {
		return err
	}
	if c.chunkBytes == 0 && len(tags) > object.EqualChunks {
		err = fmt.Errorf("%w: if the store wants chunks of one size, name one, as in s3://%s/dir?piece_mib=128", err, c.bucket)
	}
	return fault.WithClass(fault.Permanent, err)
}

// Abandon implements object.Client.
func (c *client) Abandon(ctx context.Context, key, upload string) error {
	request := &s3.AbortMultipartUploadInput{Bucket: &c.bucket, Key: &key, UploadId: &upload}
	_, err := send(ctx, c, "s3:AbortMultipartUpload", key, c.s3.AbortMultipartUpload, request)
	return object.Ignore(err, object.ErrNotFound)
}

// Unfinished implements object.Client.
func (c *client) Unfinished(ctx context.Context, prefix string) (uploads []object.Upload, err error) {
	request := &s3.ListMultipartUploadsInput{Bucket: &c.bucket, Prefix: &prefix, EncodingType: types.EncodingTypeUrl}
	if c.directory { // its marker is not a key, and has to be sent back as it is
		request.Prefix, request.EncodingType = aws.String(directoryOf(prefix)), ""
	}
	for {
		found, err := send(ctx, c, "s3:ListBucketMultipartUploads", prefix, c.s3.ListMultipartUploads, request)
		if code(err) == "NoSuchUpload" || isUnsupported(err) { // the first is rclone's answer until a bucket has had an upload
			return uploads, nil
		}
		if err != nil {
			return nil, err
		}
		for _, u := range found.Uploads {
			key, err := decoded(u.Key, found.EncodingType)
			if err != nil {
				return nil, c.fail(prefix, err)
			}
			if strings.HasPrefix(key, prefix) {
				uploads = append(uploads, object.Upload{Key: key, ID: aws.ToString(u.UploadId)})
			}
		}
		if !aws.ToBool(found.IsTruncated) {
			return uploads, nil
		}
		next, err := decoded(found.NextKeyMarker, found.EncodingType)
		if err != nil {
			return nil, c.fail(prefix, err)
		}
		request.KeyMarker, request.UploadIdMarker = &next, found.NextUploadIdMarker
	}
}
