//go:build integration

package s3

import (
	"fmt"
	"sync"
	"testing"

	"fletch/internal/base/files/object"
	"fletch/internal/base/files/object/objecttest"
	"fletch/test/servers"
)

func TestClient(t *testing.T) {
	s := servers.S3(t)
	objecttest.Test(t, opened(t, s.Bucket, nil))
}

// TestWritesBesideDeletes writes objects while their only neighbours are deleted, as a job reserves its output while
// the probe removes its scratch objects. The server then removes the directories that a write has just made.
func TestWritesBesideDeletes(t *testing.T) {
	s := servers.S3(t)
	c := opened(t, s.Bucket, nil)
	var writers sync.WaitGroup
	for writer := range 2 {
		writers.Go(func() {
			key := fmt.Sprint("a/b/c/d/e/f/g/h/out/_temporary/", writer)
			for range 200 {
				_, err := c.Put(t.Context(), key, []byte("text"), object.Condition{Absent: true})
				if err == nil {
					err = c.Delete(t.Context(), key)
				}
				if err != nil {
					t.Error(err)
					return
				}
			}
		})
	}
	writers.Wait()
}
