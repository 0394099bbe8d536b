package object_test

import (
	"context"
	"fmt"
	"net/url"
	"sync/atomic"
	"testing"

	"go.uber.org/goleak"

	"fletch/internal/base/files/object"
	"fletch/internal/base/files/object/objecttest"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

var schemes atomic.Int32

// serve makes the bucket of a client readable, and returns what its names begin with.
func serve(c object.Client) string {
	scheme := fmt.Sprintf("mem%d", schemes.Add(1))
	object.Register(scheme, func(context.Context, string, url.Values) (object.Client, error) { return c, nil }, "region")
	return scheme + "://bucket/"
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func put(t *testing.T, m *objecttest.Memory, key, content string) {
	t.Helper()
	_, err := m.Put(t.Context(), key, []byte(content), object.Condition{})
	must(t, err)
}
