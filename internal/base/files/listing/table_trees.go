package listing

import (
	"context"
	"errors"
	"io"
	"path/filepath"
	"strings"

	"fletch/internal/base/files/localfs"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/files/tablecheck"
	"fletch/internal/base/plan"
	"fletch/internal/base/sys/vfs"
)

// diskTree is the tablecheck.Tree of the file system.
type diskTree struct{}

// EntriesAtOnce is how many entries of a directory are read together, like a page of a store.
const EntriesAtOnce = 1000

func (diskTree) List(ctx context.Context, prefix string, enough int) (files []tablecheck.File, more bool, err error) {
	dir, begin := filepath.Split(prefix) // dir ends in a slash, so a named pipe is not opened
	d, err := vfs.Open(dir)
	if localfs.IsMissing(err) {
		return nil, false, nil
	}
	if err != nil {
		return nil, false, ListError(err)
	}
	defer d.Close()
	for seen := 0; seen < enough && ctx.Err() == nil; { // subdirectories count, because each costs a stat
		names, err := d.Readdirnames(EntriesAtOnce)
		if errors.Is(err, io.EOF) {
			return files, false, nil
		}
		if err != nil {
			return nil, false, ListError(err)
		}
		for _, name := range names {
			if !strings.HasPrefix(name, begin) {
				continue
			}
			seen++
			info, err := vfs.Stat(dir + name)
			if err != nil && !localfs.IsMissing(err) { // writers remove their temporary files
				return nil, false, ListError(err)
			}
			if err == nil && info.Mode().IsRegular() {
				files = append(files, tablecheck.File{Name: dir + name, Size: info.Size()})
			}
		}
	}
	return files, ctx.Err() == nil, context.Cause(ctx)
}

func (diskTree) Walk(ctx context.Context, dir string, enough int) (files []tablecheck.File, more bool, err error) {
	w := walk{base: dir, ctx: ctx, limit: enough}
	if err := w.run(); err != nil {
		return nil, errors.Is(err, errEnough), ListError(err)
	}
	for _, f := range w.files {
		files = append(files, tablecheck.File{Name: f.Name, Size: f.Size})
	}
	return files, false, nil
}

func (diskTree) Open(ctx context.Context, f tablecheck.File) (io.ReadCloser, error) {
	return openListed(ctx, provider.Local{}, f)
}

// browser is a provider that can look at the objects around an input. Package object has the methods' contracts.
type browser interface {
	Resolve(pattern string) (bare, options string, err error)
	FindObserved(ctx context.Context, pattern string, skip func(directory string) bool, observe func(name string), drop func(provider.Object) bool) (
		found []provider.Object, left []string, err error)
	Browse(ctx context.Context, pattern, prefix, after string, enough int) (found []provider.Object, more bool, err error)
}

// providedTree is the tablecheck.Tree of a provider.
type providedTree struct {
	provider provider.Provider
	pattern  string // any in the bucket, for its options
	after    string // List may leave out the names up to this one
}

func (t providedTree) List(ctx context.Context, prefix string, enough int) (files []tablecheck.File, more bool, err error) {
	var found []provider.Object
	if b, ok := t.provider.(browser); ok {
		found, more, err = b.Browse(ctx, t.pattern, prefix, t.after, enough)
	} else {
		var infos []provider.Info
		infos, err = t.provider.List(ctx, prefix[:strings.LastIndexByte(prefix, '/')])
		for _, info := range infos {
			found = append(found, provider.Object{Info: info})
		}
	}
	for _, o := range found {
		if strings.HasPrefix(o.Name, prefix) {
			files = append(files, tablecheck.File{Name: o.Name, Size: o.Size, Version: o.Version})
		}
	}
	return files, more, err
}

func (t providedTree) Walk(ctx context.Context, dir string, enough int) (files []tablecheck.File, more bool, err error) {
	return t.List(ctx, dir, enough)
}

func (t providedTree) Open(ctx context.Context, f tablecheck.File) (io.ReadCloser, error) {
	return openListed(ctx, t.provider, f)
}

// openListed opens a file in the version and with the size that it was listed with.
func openListed(ctx context.Context, opener provider.Opener, f tablecheck.File) (io.ReadCloser, error) {
	var opened provider.File
	var err error
	if f.Version != "" {
		opened, err = provider.OpenVersion(ctx, plan.FileRange{Path: f.Name, Length: f.Size, Size: f.Size, Stamp: f.Version})
	} else {
		opened, err = opener.Open(ctx, f.Name)
	}
	if err != nil {
		return nil, err
	}
	return struct {
		io.Reader
		io.Closer
	}{io.NewSectionReader(opened, 0, f.Size), opened}, nil
}
