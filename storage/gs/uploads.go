package gs

import (
	"context"
	"encoding/xml"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"fletch/internal/base/files/object"
	"fletch/internal/base/files/object/retry"
)

func (c *client) xmlPath(key string) string { return "/" + escape(c.bucket) + "/" + escape(key) }

// Begin implements object.Client.
func (c *client) Begin(ctx context.Context, key string) (string, error) {
	var begun struct {
		XMLName xml.Name `xml:"InitiateMultipartUploadResult"`
		ID      string   `xml:"UploadId"`
	}
	err := c.get(ctx, request{method: http.MethodPost, path: c.xmlPath(key), query: url.Values{"uploads": {""}},
		header: map[string]string{"Content-Type": binaryType}, key: key, right: mayUpload}, xml.Unmarshal, &begun)
	return begun.ID, err
}

// Upload implements object.Client. An empty chunk is not sent, as the store need not accept it. Its tag is empty.
func (c *client) Upload(ctx context.Context, key, upload string, number int, content []byte) (string, error) {
	if len(content) == 0 {
		return "", nil
	}
	_, header, err := c.call(ctx, request{method: http.MethodPut, path: c.xmlPath(key),
		query:  url.Values{"uploadId": {upload}, "partNumber": {strconv.Itoa(number + 1)}},
		header: map[string]string{"X-Goog-Hash": "crc32c=" + sum(content)}, body: content, key: key, right: mayUpload, absent: object.ErrNotFound})
	if err != nil {
		return "", err
	}
	tag := header.Get("ETag")
	if tag == "" {
		return "", fmt.Errorf("gs://%s/%s: the store gives no ETag for a chunk", c.bucket, key)
	}
	return tag, nil
}

// Complete implements object.Client.
func (c *client) Complete(ctx context.Context, key, upload string, tags []string) error {
	var list strings.Builder
	for i, tag := range tags {
		if tag != "" {
			// The quotes around a tag stay as they are.
			fmt.Fprintf(&list, "<Part><PartNumber>%d</PartNumber><ETag>%s</ETag></Part>", i+1, strings.NewReplacer("&", "&amp;", "<", "&lt;").Replace(tag))
		}
	}
	if list.Len() == 0 {
		return c.completeEmpty(ctx, key, upload)
	}
	var made struct {
		XMLName xml.Name `xml:"CompleteMultipartUploadResult"`
	}
	return c.get(retry.Slow(ctx), request{method: http.MethodPost, path: c.xmlPath(key), query: url.Values{"uploadId": {upload}},
		header: map[string]string{"Content-Type": "application/xml"}, body: []byte("<CompleteMultipartUpload>" + list.String() + "</CompleteMultipartUpload>"),
		key: key, right: mayUpload, absent: object.ErrNotFound}, xml.Unmarshal, &made)
}

// completeEmpty makes an object without bytes, as the store refuses an upload without chunks.
func (c *client) completeEmpty(ctx context.Context, key, upload string) error {
	begun, err := c.Unfinished(ctx, key)
	if err != nil {
		return err
	}
	if !slices.Contains(begun, object.Upload{Key: key, ID: upload}) {
		return fmt.Errorf("upload of gs://%s/%s: %w", c.bucket, key, object.ErrNotFound)
	}
	if _, err := c.Put(ctx, key, nil, object.Condition{}); err != nil {
		return err
	}
	return c.Abandon(ctx, key, upload)
}

// Abandon implements object.Client.
func (c *client) Abandon(ctx context.Context, key, upload string) error {
	_, _, err := c.call(ctx, request{method: http.MethodDelete, path: c.xmlPath(key), query: url.Values{"uploadId": {upload}},
		key: key, right: "storage.multipartUploads.abort" + writer, absent: object.ErrNotFound})
	return object.Ignore(err, object.ErrNotFound)
}

// Unfinished implements object.Client.
func (c *client) Unfinished(ctx context.Context, prefix string) (all []object.Upload, err error) {
	query := url.Values{"uploads": {""}, "prefix": {prefix}}
	for {
		var page struct {
			XMLName   xml.Name `xml:"ListMultipartUploadsResult"`
			Truncated bool     `xml:"IsTruncated"`
			NextKey   string   `xml:"NextKeyMarker"`
			NextID    string   `xml:"NextUploadIdMarker"`
			Uploads   []struct {
				Key string
				ID  string `xml:"UploadId"`
			} `xml:"Upload"`
		}
		r := request{method: http.MethodGet, path: "/" + escape(c.bucket), query: query, key: prefix, right: "storage.multipartUploads.list" + writer}
		if err := c.get(ctx, r, xml.Unmarshal, &page); err != nil {
			return nil, err
		}
		for _, u := range page.Uploads {
			all = append(all, object.Upload{Key: u.Key, ID: u.ID})
		}
		if !page.Truncated {
			return all, nil
		}
		query.Set("key-marker", page.NextKey)
		query.Set("upload-id-marker", page.NextID)
	}
}
