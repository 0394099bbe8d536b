//go:build integration

package gs

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"fletch/internal/base/files/object"
	"fletch/internal/base/files/object/objecttest"
	"fletch/test/servers"
)

// emulated returns a client for a bucket of an emulator.
func emulated(t *testing.T) *client {
	t.Helper()
	bucket := strings.TrimPrefix(servers.GCS(t), "gs://")
	c, err := open(t.Context(), bucket, nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.(*client).http.CloseIdleConnections)
	return c.(*client)
}

// The emulator is a real server for everything but uploads in chunks, which a small one of ours stands in for (see package servers).
func TestClient(t *testing.T) {
	c := emulated(t)
	objecttest.Test(t, c)
	t.Run("unfinished", func(t *testing.T) { testUnfinished(t, c) })
	t.Run("gzip", func(t *testing.T) { testGzip(t, c) })
	t.Run("no bucket", func(t *testing.T) { testNoBucket(t, c) })
}

// testUnfinished lists uploads that do not fit into a page, and completes one that has no bytes after it was abandoned.
func testUnfinished(t *testing.T, c *client) {
	var begun []object.Upload
	for i := range 5 {
		key := fmt.Sprintf("un/finished %d", i/2)
		id, err := c.Begin(t.Context(), key)
		if err != nil {
			t.Fatal(err)
		}
		begun = append(begun, object.Upload{Key: key, ID: id})
	}
	found, err := c.Unfinished(t.Context(), "un/")
	if err != nil || fmt.Sprint(found) != fmt.Sprint(begun) {
		t.Errorf("found %v, %v; want %v", found, err, begun)
	}
	for _, u := range begun {
		if err := c.Abandon(t.Context(), u.Key, u.ID); err != nil {
			t.Error(err)
		}
		if err := c.Complete(t.Context(), u.Key, u.ID, []string{""}); !errors.Is(err, object.ErrNotFound) {
			t.Errorf("complete an abandoned upload: %v", err)
		}
		if _, err := c.Stat(t.Context(), u.Key); !errors.Is(err, object.ErrNotFound) {
			t.Errorf("an abandoned upload can be seen: %v", err)
		}
	}
}

// testGzip reads an object that is marked as gzip, which the store would uncompress for a browser.
func testGzip(t *testing.T, c *client) {
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	if _, err := w.Write(bytes.Repeat([]byte("line\n"), 1000)); err != nil || w.Close() != nil {
		t.Fatal(err)
	}
	query := url.Values{"uploadType": {"media"}, "name": {"x.gz"}, "contentEncoding": {"gzip"}}
	r := request{method: http.MethodPost, path: "/upload" + c.objects(), query: query, body: packed.Bytes()}
	if _, _, err := c.call(t.Context(), r); err != nil {
		t.Fatal(err)
	}
	is, err := c.Stat(t.Context(), "x.gz")
	if err != nil || is.Size != int64(packed.Len()) {
		t.Fatalf("stat: %+v, %v; want %d bytes", is, err, packed.Len())
	}
	for _, from := range []int64{0, 10} {
		if got := read(t, c, "x.gz", is.Version, from, 1<<20); !bytes.Equal(got, packed.Bytes()[from:]) {
			t.Errorf("from %d: read %d bytes, want %d", from, len(got), packed.Len()-int(from))
		}
	}
}

func testNoBucket(t *testing.T, c *client) {
	c.bucket = "typo"
	_, list := c.List(t.Context(), "dir/", object.Cursor{})
	_, put := c.Put(t.Context(), "x", nil, object.Condition{})
	_, begin := c.Begin(t.Context(), "x")
	for _, err := range []error{list, put, begin} {
		if err == nil || err.Error() != "gs://typo: there is no such bucket: check its name" {
			t.Error(err)
		}
	}
}

func read(t *testing.T, c *client, key, version string, offset, length int64) []byte {
	t.Helper()
	r, err := c.Get(t.Context(), key, version, offset, length)
	if err != nil {
		t.Fatal(err)
	}
	content, err := io.ReadAll(r)
	if err := errors.Join(err, r.Close()); err != nil {
		t.Error(err)
	}
	return content
}
