package listing

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"fletch/fault"
	"fletch/internal/base/files/provider"
)

// Browse returns the files of one directory whose names begin with a prefix and come after a name, in order. Unlike the
// listing of an input, it has hidden files too, and may be empty. prefix and options are as ResolveTable returns them.
// More than about most files are an error.
func Browse(ctx context.Context, prefix, options, after string, most int) (found []provider.Object, err error) {
	p, err := provider.For("input", prefix)
	if err != nil {
		return nil, err
	}
	list := diskTree{}.List
	if p, ok := p.(provider.Provider); ok {
		list = providedTree{provider: p, pattern: strings.TrimSuffix(BucketOf(prefix)+"/?"+options, "?"), after: after}.List
	}
	files, more, err := list(ctx, prefix, most)
	if more && err == nil {
		return nil, fault.Permanentf("%s has more than %d files: remove the outdated ones", prefix, most)
	}
	found = slices.DeleteFunc(files, func(f provider.Object) bool {
		return f.Name <= after || strings.Contains(f.Name[len(prefix):], "/")
	})
	slices.SortFunc(found, func(a, b provider.Object) int { return cmp.Compare(a.Name, b.Name) })
	return found, err
}
