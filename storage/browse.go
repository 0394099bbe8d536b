package storage

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"fletch/fault"
)

// Resolve checks the name of an input, and returns it as an absolute path or as a URL without the options of its store, and these options.
//
// Resolve is not an API: it is exported for Fletch's own packages.
func Resolve(name string) (bare, options string, err error) {
	if err := checkName("input", name); err != nil {
		return "", "", err
	}
	p, err := providerOf("input", name)
	if err != nil {
		return "", "", err
	}
	if b, ok := p.(browser); ok {
		return b.Resolve(name)
	}
	bare, err = Absolute(name)
	return bare, "", err
}

// Browse returns the files of one directory whose names begin with a prefix and come after a name, in order. Unlike the listing of an input, it
// has hidden files too, and may be empty. prefix and options are as Resolve returns them. More than about most files are an error.
//
// Browse is not an API: it is exported for Fletch's own packages.
func Browse(ctx context.Context, prefix, options, after string, most int) (found []Object, err error) {
	p, err := providerOf("input", prefix)
	if err != nil {
		return nil, err
	}
	list := providedTree{p, strings.TrimSuffix(bucketOf(prefix)+"/?"+options, "?"), after}.List
	if _, isLocal := p.(local); isLocal {
		list = diskTree{}.List
	}
	files, more, err := list(ctx, prefix, most)
	if more && err == nil {
		return nil, fault.Permanentf("%s has more than %d files: remove the outdated ones", prefix, most)
	}
	for _, f := range files {
		if f.Name > after && !strings.Contains(f.Name[len(prefix):], "/") {
			found = append(found, Object{Info: Info{Name: f.Name, Size: f.Size}, Version: f.Version})
		}
	}
	slices.SortFunc(found, func(a, b Object) int { return cmp.Compare(a.Name, b.Name) })
	return found, err
}
