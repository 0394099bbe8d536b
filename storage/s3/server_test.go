//go:build integration

package s3

import (
	"testing"

	"fletch/storage/object/objecttest"
	"fletch/test/servers"
)

func TestClient(t *testing.T) {
	s := servers.S3(t)
	objecttest.Test(t, opened(t, s.Bucket, nil))
}
