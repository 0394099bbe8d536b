package s3

import (
	"net/url"
	"testing"

	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// opened returns a client that leaves no connection.
func opened(t *testing.T, bucket string, options url.Values) *client {
	t.Helper()
	c, err := open(t.Context(), bucket, options)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.http.(interface{ CloseIdleConnections() }).CloseIdleConnections)
	return c
}
