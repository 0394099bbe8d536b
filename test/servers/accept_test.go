//go:build integration

package servers_test

import (
	"fmt"
	"testing"

	"fletch/fault"
	"fletch/internal/base/diag/faulttest"
	"fletch/internal/base/files/publish"
	"fletch/internal/base/files/storagetest"
	"fletch/internal/base/plan"
	_ "fletch/storage/az"
	_ "fletch/storage/gs"
	_ "fletch/storage/s3"
	"fletch/test/servers"
)

// TestAcceptance writes and reads outputs and folders in each kind of store, on a real server.
func TestAcceptance(t *testing.T) {
	for _, store := range []struct {
		name  string
		start func(testing.TB) string
	}{
		{"s3", func(t testing.TB) string { return "s3://" + servers.S3(t).Bucket }},
		{"gs", servers.GCS},
		{"az", servers.Azure},
	} {
		t.Run(store.name, func(t *testing.T) {
			bucket, places := store.start(t), 0
			storagetest.Test(t, func(*testing.T) string {
				places++
				return fmt.Sprintf("%s/place %d/out", bucket, places)
			})
			t.Run("folder", func(t *testing.T) { storagetest.TestFolder(t, bucket+"/saved results/") })
		})
	}
}

// TestChangedName writes below a name with two slashes, as "$DIR/out" is if DIR ends in one. This server keeps objects as files, so it drops one.
func TestChangedName(t *testing.T) {
	s := servers.S3(t)
	// The process keeps its client for a bucket, and another test's server had the same one.
	err := publish.Stage("words-1f-0", plan.Location{Path: "s3://" + s.Bucket + "/dir//out?endpoint=" + s.Endpoint})
	faulttest.Want(t, err, fault.Permanent, "dir//out", "this store changes names that have //")
	if err := s.Left(); err != nil {
		t.Error(err)
	}
}
