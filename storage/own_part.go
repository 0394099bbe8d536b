package storage

import (
	"context"
	"path"

	"fletch/internal/files/ledger"
	"fletch/internal/files/manifest"
	"fletch/internal/plan"
)

// IsOwnPart reports whether a file is known to be a part of an output that Fletch has written. It is not an API.
func IsOwnPart(ctx context.Context, name string) bool {
	name, options := plan.SplitOptions(name)
	if _, _, isPart := manifest.PartNumber(path.Base(name)); !isPart {
		return false
	}
	f, err := Open(ctx, ledger.OutputsOf(name)[0]+manifest.Name+options)
	if err != nil {
		return false
	}
	defer f.Close()
	text := make([]byte, len(manifest.Beginning))
	_, err = f.ReadAt(text, 0)
	return err == nil && string(text) == manifest.Beginning
}
