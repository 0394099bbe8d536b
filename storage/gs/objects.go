package gs

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"hash/crc32"
	"mime/multipart"
	"net/http"
	"net/textproto"
	"net/url"

	"fletch/internal/base/files/object"
)

// resource is what the JSON API tells of an object.
type resource struct {
	Name       string `json:"name"`
	Size       int64  `json:"size,string"`
	Generation string `json:"generation"`
}

func (r resource) object() object.Object {
	return object.Object{Key: r.Name, Size: r.Size, Version: r.Generation}
}

const fields = "name,size,generation"

func (c *client) objects() string { return "/storage/v1/b/" + escape(c.bucket) + "/o" }

// Limits implements object.Client.
func (c *client) Limits() object.Limits {
	return object.Limits{ThirdParty: c.endpoint != defaultEndpoint}
}

// List implements object.Client.
func (c *client) List(ctx context.Context, prefix string, from object.Cursor) (object.Page, error) {
	query := url.Values{"prefix": {prefix}, "maxResults": {"1000"}, "fields": {"items(" + fields + "),nextPageToken"}}
	if from.After != "" {
		query.Set("startOffset", from.After)
	} else if from.Token != "" {
		query.Set("pageToken", from.Token)
	}
	var listed struct {
		Items []resource
		Next  string `json:"nextPageToken"`
	}
	r := request{method: http.MethodGet, path: c.objects(), query: query, key: prefix, right: mayList}
	if err := c.get(ctx, r, json.Unmarshal, &listed); err != nil {
		return object.Page{}, err
	}
	page := object.Page{Next: listed.Next}
	for _, item := range listed.Items {
		if from.After == "" || item.Name != from.After { // startOffset includes the name itself
			page.Objects = append(page.Objects, item.object())
		}
	}
	return page, nil
}

// Stat implements object.Client.
func (c *client) Stat(ctx context.Context, key string) (object.Object, error) {
	var found resource
	r := request{method: http.MethodGet, path: c.objects() + "/" + escape(key), query: url.Values{"fields": {fields}},
		key: key, right: mayRead, absent: object.ErrNotFound}
	err := c.get(ctx, r, json.Unmarshal, &found)
	return found.object(), err
}

// Put implements object.Client.
func (c *client) Put(ctx context.Context, key string, content []byte, when object.Condition) (string, error) {
	query := url.Values{"uploadType": {"multipart"}, "fields": {fields}}
	if when.Absent {
		query.Set("ifGenerationMatch", "0")
	} else if when.Version != "" {
		query.Set("ifGenerationMatch", when.Version)
	}
	body, kind := related(map[string]string{"name": key, "crc32c": sum(content)}, content)
	var stored resource
	r := request{method: http.MethodPost, path: "/upload" + c.objects(), query: query, header: map[string]string{"Content-Type": kind}, body: body,
		key: key, right: mayWrite}
	err := c.get(ctx, r, json.Unmarshal, &stored)
	return stored.Generation, err
}

// related returns an object and what the store has to know of it as the body of one request, and its type. The store compares the checksum before
// it stores anything.
//
//nolint:errcheck // strings always encode, and a bytes.Buffer accepts all writes
func related(about map[string]string, content []byte) (body []byte, kind string) {
	var b bytes.Buffer
	parts := multipart.NewWriter(&b)
	add := func(kind string, text []byte) {
		w, _ := parts.CreatePart(textproto.MIMEHeader{"Content-Type": {kind}})
		w.Write(text)
	}
	text, _ := json.Marshal(about)
	add("application/json; charset=UTF-8", text)
	add(binaryType, content)
	parts.Close()
	return b.Bytes(), "multipart/related; boundary=" + parts.Boundary()
}

const binaryType = "application/octet-stream"

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// sum returns the checksum of some bytes as the store writes it.
func sum(content []byte) string { return encode(crc32.Checksum(content, castagnoli)) }

func encode(sum uint32) string {
	return base64.StdEncoding.EncodeToString(binary.BigEndian.AppendUint32(nil, sum))
}

// Delete implements object.Client. The store has no request for several objects that it would answer faster.
func (c *client) Delete(ctx context.Context, keys ...string) error {
	return object.ForEach(ctx, keys, object.Parallel, func(ctx context.Context, key string) error { return c.delete(ctx, key, nil) })
}

// DeleteVersion implements object.Client.
func (c *client) DeleteVersion(ctx context.Context, key, version string) error {
	return c.delete(ctx, key, url.Values{"generation": {version}})
}

func (c *client) delete(ctx context.Context, key string, which url.Values) error {
	r := request{method: http.MethodDelete, path: c.objects() + "/" + escape(key), query: which,
		key: key, right: mayDelete, absent: object.ErrNotFound}
	_, _, err := c.call(ctx, r)
	return object.Ignore(err, object.ErrNotFound)
}
