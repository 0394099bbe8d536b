//go:build integration

package az

import (
	"errors"
	"net/http"
	"testing"

	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/blockblob"

	"fletch/internal/base/files/object"
	"fletch/internal/base/files/object/objecttest"
	"fletch/test/servers"
)

func start(t *testing.T) *client {
	t.Helper()
	name := servers.Azure(t)
	opened, err := open(t.Context(), name[len("az://"):], nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(web.CloseIdleConnections)
	c := opened.(*client)
	c.pageKeys = 1000
	return c
}

func TestClient(t *testing.T) { objecttest.Test(t, start(t)) }

// TestUnfinished begins uploads that nobody completes, and one that is complete.
func TestUnfinished(t *testing.T) {
	c := start(t)
	ctx := t.Context()
	tags := map[string]string{}
	for _, key := range []string{"out/a", "out/b", "other/c"} {
		tag, err := c.Upload(ctx, key, staged, 0, []byte("text"))
		if err != nil {
			t.Fatal(err)
		}
		tags[key] = tag
	}
	complete := func() {
		t.Helper()
		if err := c.Complete(ctx, "out/a", staged, []string{tags["out/a"]}); err != nil {
			t.Fatal(err)
		}
	}
	complete()
	first, err := c.Stat(ctx, "out/a")
	if err != nil {
		t.Fatal(err)
	}
	complete()
	if again, err := c.Stat(ctx, "out/a"); err != nil || again != first {
		t.Errorf("completing twice has changed the object: %v, then %v, %v", first, again, err)
	}
	if err := c.Complete(ctx, "out/a", staged, []string{tags["out/b"]}); !errors.Is(err, object.ErrNotFound) {
		t.Errorf("replace an object by an unknown upload: %v", err)
	}
	want := object.Upload{Key: "out/b", ID: staged}
	if left, err := c.Unfinished(ctx, "out/"); err != nil || len(left) != 1 || left[0] != want {
		t.Fatalf("unfinished: %v, %v", left, err)
	}
	for _, key := range []string{"out/a", "out/b"} {
		if err := c.Abandon(ctx, key, staged); err != nil {
			t.Error(err)
		}
	}
	if left, err := c.Unfinished(ctx, "out/"); err != nil || len(left) > 0 {
		t.Errorf("unfinished after all were abandoned: %v, %v", left, err)
	}
	if is, err := c.Stat(ctx, "out/a"); err != nil || is != first {
		t.Errorf("abandoning a complete upload has changed the object: %v, %v", is, err)
	}
	if err := c.Complete(ctx, "out/c", staged, []string{tags["out/b"]}); !errors.Is(err, object.ErrNotFound) {
		t.Errorf("complete an unknown upload: %v", err)
	}
}

// TestAbandonWhileCompleted completes an upload just before the request that abandons it.
func TestAbandonWhileCompleted(t *testing.T) {
	c := start(t)
	tag, err := c.Upload(t.Context(), "x", staged, 0, []byte("text"))
	if err != nil {
		t.Fatal(err)
	}
	late, err := newClient(c.account, c.name, &http.Client{Transport: beforeDelete(func() error { return c.Complete(t.Context(), "x", staged, []string{tag}) })})
	if err == nil {
		err = late.Abandon(t.Context(), "x", staged)
	}
	if _, missing := c.Stat(t.Context(), "x"); err != nil || missing != nil {
		t.Errorf("abandon: %v; the object: %v", err, missing)
	}
}

type beforeDelete func() error

func (f beforeDelete) RoundTrip(r *http.Request) (*http.Response, error) {
	if r.Method == http.MethodDelete {
		if err := f(); err != nil {
			return nil, err
		}
	}
	return web.Transport.RoundTrip(r)
}

// TestDirectory makes the empty blob that stands for a directory where Hadoop writes.
func TestDirectory(t *testing.T) {
	c := start(t)
	yes := "true"
	if _, err := c.container.NewBlockBlobClient("dir").UploadBuffer(t.Context(), nil, &blockblob.UploadBufferOptions{Metadata: map[string]*string{"hdi_isfolder": &yes}}); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Stat(t.Context(), "dir"); !errors.Is(err, object.ErrNotFound) {
		t.Errorf("stat: %v", err)
	}
	if page, err := c.List(t.Context(), "", object.Cursor{}); err != nil || len(page.Objects) > 0 {
		t.Errorf("listed %v, %v", page.Objects, err)
	}
}
