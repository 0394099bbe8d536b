package storage

import (
	"context"
	"errors"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"fletch/engine/plan"
)

// OpenLatestPart opens the most recently added part of an output that has rows, and returns its name in the output.
// The file is nil if it finds none. It is not an API.
func OpenLatestPart(ctx context.Context, loc plan.Location) (name string, _ File, _ error) {
	if strings.HasPrefix(loc.Path, memScheme) || loc.Path == plan.Stdio {
		return "", nil, nil
	}
	provider, err := providerOf("output", loc.Path)
	if _, ok := provider.(FolderProvider); !ok { // a user's Store need not be one
		return "", nil, err
	}
	m, err := manifestAt(ctx, loc.Path)
	if err != nil {
		return "", nil, err
	}
	for _, p := range slices.Backward(m.Parts) {
		if p.Rows == 0 || !strings.HasSuffix(p.Name, loc.Suffix) || !filepath.IsLocal(p.Name) {
			continue
		}
		below, base := path.Split(p.Name)
		dir, err := folder(ctx, loc.Path, strings.TrimSuffix(below, "/"))
		if err != nil {
			return "", nil, err
		}
		if f, err := dir.Open(ctx, base); !errors.Is(err, ErrGone) {
			return p.Name, f, err
		}
	}
	return "", nil, nil
}
