package storagetest

import (
	"path/filepath"
	"testing"
)

func TestLocal(t *testing.T) {
	Test(t, func(t *testing.T) string { return filepath.Join(t.TempDir(), "out") })
}
