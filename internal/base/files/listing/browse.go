package listing

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"fletch/fault"
	"fletch/internal/base/files/pathname"
	"fletch/internal/base/files/provider"
)

// Resolve checks the name of an input, and returns it as an absolute path or as a URL without the options of its store, and these options.
func Resolve(name string) (bare, options string, err error) {
	if err := pathname.Check("input", name); err != nil {
		return "", "", err
	}
	p, err := provider.For("input", name)
	if err != nil {
		return "", "", err
	}
	if b, ok := p.(browser); ok {
		return b.Resolve(name)
	}
	bare, err = pathname.Absolute(name)
	return bare, "", err
}

// Browse returns the files of one directory whose names begin with a prefix and come after a name, in order. Unlike the listing of an input, it
// has hidden files too, and may be empty. prefix and options are as Resolve returns them. More than about most files are an error.
func Browse(ctx context.Context, prefix, options, after string, most int) (found []provider.Object, err error) {
	p, err := provider.For("input", prefix)
	if err != nil {
		return nil, err
	}
	list := diskTree{}.List
	if p, ok := p.(provider.Provider); ok {
		list = providedTree{p, strings.TrimSuffix(BucketOf(prefix)+"/?"+options, "?"), after}.List
	}
	files, more, err := list(ctx, prefix, most)
	if more && err == nil {
		return nil, fault.Permanentf("%s has more than %d files: remove the outdated ones", prefix, most)
	}
	for _, f := range files {
		if f.Name > after && !strings.Contains(f.Name[len(prefix):], "/") {
			found = append(found, provider.Object{Name: f.Name, Size: f.Size, Version: f.Version})
		}
	}
	slices.SortFunc(found, func(a, b provider.Object) int { return cmp.Compare(a.Name, b.Name) })
	return found, err
}
