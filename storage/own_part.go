package storage

import (
	"context"
	"path"
	"strings"

	"fletch/internal/files/manifest"
	"fletch/internal/plan"
)

// IsOwnPart reports whether a file is known to be a part of an output that Fletch has written. It is not an API.
func IsOwnPart(ctx context.Context, name string) bool {
	name, options := plan.SplitOptions(name)
	dir, base := path.Split(name)
	if _, _, isPart := manifest.PartNumber(base); !isPart {
		return false
	}
	for strings.Contains(path.Base(dir), "=") { // a directory of sink.By
		dir, _ = path.Split(strings.TrimRight(dir, "/"))
	}
	f, err := Open(ctx, dir+manifest.Name+options)
	if err != nil {
		return false
	}
	defer f.Close()
	text := make([]byte, len(manifest.Beginning))
	_, err = f.ReadAt(text, 0)
	return err == nil && string(text) == manifest.Beginning
}
