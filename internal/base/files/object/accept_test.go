package object_test

import (
	"testing"

	"fletch/internal/base/files/storagetest"
)

func TestAcceptance(t *testing.T) {
	storagetest.Test(t, func(*testing.T) string { return "bucket://" + newBucket().name + "/dir/out" })
}
