package provider

import (
	"context"

	"fletch/internal/base/plan"
)

// Object is a file with a version, so that its provider can detect when it is replaced.
type Object struct {
	Info
	// Version changes whenever the content does. It is opaque to all but the provider. See plan.UnknownVersion.
	Version string
	// Whole means that the file can only be read sequentially, so one task reads all of it.
	Whole bool
}

// Versioned is a Provider that knows the versions of its files.
type Versioned interface {
	Provider
	// Find returns the files that a pattern names, and the names of those files and directories that it leaves out because they are hidden or
	// are not data. It need not look at files below a directory for which skip returns true. A directory's name ends in a slash.
	Find(ctx context.Context, pattern string, skip func(directory string) bool) (found []Object, left []string, err error)
	// OpenRange opens a file that Find returned, to read mainly the bytes of a range. The range's stamp is the version. If the file has changed
	// since, OpenRange or a later read returns an error.
	OpenRange(ctx context.Context, r plan.FileRange) (File, error)
	// Expect announces that the ranges will be opened in order, with the returned context, so that later ones can be prefetched. Prefetched
	// data is released when the context ends.
	Expect(ctx context.Context, ranges []plan.FileRange) context.Context
}

// Expect announces the ranges that a task will open in their order, with the context that it returns. See Versioned.
func Expect(ctx context.Context, ranges []plan.FileRange) context.Context {
	if len(ranges) == 0 {
		return ctx
	}
	scheme, n := SchemeOf(ranges[0].Path), 1
	for n < len(ranges) && SchemeOf(ranges[n].Path) == scheme {
		n++
	}
	if p, err := For("input", ranges[0].Path); err == nil { // otherwise opening the file returns the error
		if v, ok := p.(Versioned); ok {
			ctx = v.Expect(ctx, ranges[:n])
		}
	}
	return Expect(ctx, ranges[n:])
}
