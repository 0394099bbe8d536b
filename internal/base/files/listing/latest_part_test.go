package listing

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"fletch/internal/base/files/manifest"
	"fletch/internal/base/files/provider"
)

func TestNoLatestPartAfterAllWereMoved(t *testing.T) {
	dir, m := t.TempDir(), manifest.Manifest{Job: "old"}
	for i := range 101 {
		m.Parts = append(m.Parts, manifest.Part{Name: fmt.Sprintf("part-%05d-old.txt", i), Rows: 1})
	}
	must(t, os.WriteFile(filepath.Join(dir, manifest.Name), m.Encode(), 0o666))
	if part, err := OpenLatestPart(t.Context(), appending(dir), ""); part != nil || err != nil {
		t.Errorf("got %v, %v", part, err)
	}
}

func TestNoLatestPartWithoutFolders(t *testing.T) {
	provider.Register("folderless", bucket{})
	defer provider.Unregister("folderless")
	if part, err := OpenLatestPart(t.Context(), appending("folderless://out"), ""); part != nil || err != nil {
		t.Errorf("got %v, %v", part, err)
	}
}
