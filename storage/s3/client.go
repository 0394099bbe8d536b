package s3

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"

	"github.com/aws/aws-sdk-go-v2/aws"
	awsmiddleware "github.com/aws/aws-sdk-go-v2/aws/middleware"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"fletch/fault"
	"fletch/internal/base/files/object"
)

// client is an object.Client for a bucket. Its versions are ETags without their quotes, as stores don't agree where these belong.
type client struct {
	bucket, endpoint string // endpoint is empty for AWS's own
	anonymous        bool   // requests are not signed
	s3               *s3.Client
	http             http.RoundTripper
	credentials      *aws.CredentialsCache
	vendedKey        string       // if set, a catalog's credentials are used instead
	region           atomic.Value // a string: where the bucket is, as far as is known
	noBatches        atomic.Bool  // the store can't delete several objects at once
	needsMD5         atomic.Bool  // the bucket has refused an upload without a checksum
	directory        bool         // see isDirectoryBucket
	pays             bool         // requests accept the charges of a bucket with Requester Pays
	chunkBytes       int          // see object.Limits
	thirdParty       bool         // likewise
	encryption       encryption

	getForm, putForm matchForm
}

// Limits implements object.Client.
func (c *client) Limits() object.Limits {
	return object.Limits{Unordered: c.directory, ChunkBytes: c.chunkBytes, ThirdParty: c.thirdParty}
}

// List implements object.Client.
func (c *client) List(ctx context.Context, prefix string, from object.Cursor) (object.Page, error) {
	if c.directory {
		return c.listSorted(ctx, prefix, from)
	}
	request := &s3.ListObjectsV2Input{Prefix: &prefix}
	if from.After != "" {
		request.StartAfter = &from.After
	} else if from.Token != "" {
		request.ContinuationToken = &from.Token
	}
	page, _, err := c.listPage(ctx, request)
	return page, err
}

// listPage sends one request. directories are the common prefixes, if it has a delimiter.
func (c *client) listPage(ctx context.Context, request *s3.ListObjectsV2Input) (page object.Page, directories []string, err error) {
	request.Bucket, request.EncodingType = &c.bucket, types.EncodingTypeUrl
	prefix := *request.Prefix
	found, err := send(ctx, c, "s3:ListBucket", prefix, c.s3.ListObjectsV2, request)
	if errors.Is(err, object.ErrNotFound) && code(err) != "NoSuchKey" { // a store says NoSuchBucket, and a prefix can't be missing
		return page, nil, c.notAStore(prefix, "404 Not Found")
	}
	if err != nil {
		return page, nil, err
	}
	if raw, ok := awsmiddleware.GetRawResponse(found.ResultMetadata).(*smithyhttp.Response); ok && found.Name == nil &&
		strings.HasPrefix(raw.Header.Get("Content-Type"), "text/html") {
		return page, nil, c.notAStore(prefix, "a web page")
	}
	page.Next = aws.ToString(found.NextContinuationToken)
	if aws.ToBool(found.IsTruncated) && page.Next == "" { // some old stores know only the first version of this request
		return page, nil, c.fail(prefix, fault.Permanentf("the store lists only some of its objects, and does not say how to go on: "+
			"it has to know ListObjectsV2"))
	}
	for _, o := range found.Contents {
		key, err := decoded(o.Key, found.EncodingType)
		if err != nil {
			return object.Page{}, nil, c.fail(prefix, err)
		}
		page.Objects = append(page.Objects, object.Object{Key: key, Size: aws.ToInt64(o.Size), Version: version(o.ETag)})
	}
	for _, common := range found.CommonPrefixes {
		dir, err := decoded(common.Prefix, found.EncodingType)
		if err != nil {
			return object.Page{}, nil, c.fail(prefix, err)
		}
		directories = append(directories, dir)
	}
	return page, directories, nil
}

// decoded returns a key of a listing. Stores encode them, because XML can't hold all characters.
func decoded(key *string, encoding types.EncodingType) (string, error) {
	if encoding != types.EncodingTypeUrl {
		return aws.ToString(key), nil
	}
	return url.QueryUnescape(aws.ToString(key))
}

func version(etag *string) string { return strings.Trim(aws.ToString(etag), `"`) }

func etag(version string) *string {
	if version == "" {
		return nil
	}
	return aws.String(`"` + version + `"`)
}

// Get implements object.Client.
func (c *client) Get(ctx context.Context, key, version string, offset, length int64) (io.ReadCloser, error) {
	if length <= 0 {
		return http.NoBody, nil
	}
	var found *s3.GetObjectOutput
	err := c.ifMatch(ctx, &c.getForm, key, version, func(match *string) (err error) {
		found, err = send(ctx, c, "s3:GetObject", key, c.s3.GetObject, &s3.GetObjectInput{
			Bucket: &c.bucket, Key: &key, IfMatch: match, Range: aws.String(fmt.Sprintf("bytes=%d-%d", offset, offset+length-1)),
		})
		return err
	})
	if status(err) == http.StatusRequestedRangeNotSatisfiable {
		return http.NoBody, nil // it ends before the range
	}
	if err != nil {
		return nil, err
	}
	if differs(found.ETag, version) { // some stores and proxies ignore If-Match
		return nil, errors.Join(c.fail(key, object.ErrChanged), found.Body.Close())
	}
	if found.ContentRange == nil && offset > 0 {
		return nil, errors.Join(c.fail(key, errors.New("the store returns whole objects instead of ranges")), found.Body.Close())
	}
	return struct {
		io.Reader
		io.Closer
	}{io.LimitReader(found.Body, length), found.Body}, nil
}

// differs reports whether an answer is certainly of another version. A proxy may drop the ETag, or make it a weak one.
func differs(etag *string, wanted string) bool {
	is := version(etag)
	return wanted != "" && is != "" && !strings.HasPrefix(is, "W/") && !strings.EqualFold(is, wanted)
}

// Stat implements object.Client.
func (c *client) Stat(ctx context.Context, key string) (object.Object, error) {
	request := &s3.HeadObjectInput{Bucket: &c.bucket, Key: &key}
	var found *s3.HeadObjectOutput
	err := c.call(ctx, "s3:GetObject", key, func(ctx context.Context) (err error) {
		found, err = c.s3.HeadObject(ctx, request)
		if code := status(err); code != http.StatusBadRequest && code != http.StatusForbidden {
			return err
		}
		// The response to HEAD has no body that explains the error, so send a request whose response has one.
		out, err := c.s3.GetObject(ctx, &s3.GetObjectInput{Bucket: &c.bucket, Key: &key, Range: aws.String("bytes=0-0")})
		if err != nil {
			return err
		}
		if err := out.Body.Close(); err != nil {
			return err
		}
		found, err = c.s3.HeadObject(ctx, request) // the first answer has corrected the clock
		return err
	})
	if err != nil {
		return object.Object{}, err
	}
	return object.Object{Key: key, Size: aws.ToInt64(found.ContentLength), Version: version(found.ETag)}, nil
}

// Put implements object.Client.
func (c *client) Put(ctx context.Context, key string, content []byte, when object.Condition) (string, error) {
	var stored *s3.PutObjectOutput
	err := c.ifMatch(ctx, &c.putForm, key, when.Version, func(match *string) error {
		return c.upload(ctx, key, content, func(ctx context.Context, sum *string) (err error) {
			request := &s3.PutObjectInput{
				Bucket: &c.bucket, Key: &key, Body: bytes.NewReader(content), ContentMD5: sum, IfMatch: match,
				ServerSideEncryption: c.encryption.algorithm, SSEKMSKeyId: c.encryption.key,
			}
			if when.Absent {
				request.IfNoneMatch = aws.String("*")
			}
			stored, err = c.s3.PutObject(ctx, request)
			return err
		})
	})
	if when.Version != "" && errors.Is(err, object.ErrNotFound) {
		return "", c.fail(key, object.ErrChanged)
	}
	if when != (object.Condition{}) && isUnsupported(err) {
		return "", c.unsupported(key, "has no conditional writes (If-None-Match and If-Match), which outputs need: "+
			"upgrade it, or write the output elsewhere"+c.storeMessage(ctx, err))
	}
	if err != nil {
		return "", err
	}
	return version(stored.ETag), nil
}
