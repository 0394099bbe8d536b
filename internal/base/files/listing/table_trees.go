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
type diskTree struct{ listedFiles }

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
		files = append(files, tablecheck.File{Info: f.Info})
	}
	return files, false, nil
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
	listedFiles
	provider provider.Provider
	pattern  string // any in the bucket, for its options
	after    string // List may leave out the names up to this one
}

func (t providedTree) List(ctx context.Context, prefix string, enough int) (files []tablecheck.File, more bool, err error) {
	if b, ok := t.provider.(browser); ok {
		return b.Browse(ctx, t.pattern, prefix, t.after, enough)
	}
	infos, err := t.provider.List(ctx, prefix[:strings.LastIndexByte(prefix, '/')])
	for _, info := range infos {
		if strings.HasPrefix(info.Name, prefix) {
			files = append(files, tablecheck.File{Info: info})
		}
	}
	return files, false, err
}

func (t providedTree) Walk(ctx context.Context, dir string, enough int) (files []tablecheck.File, more bool, err error) {
	return t.List(ctx, dir, enough)
}

// listedFiles reads the files of both trees, in the version and with the size that they were listed with.
type listedFiles struct{}

func (listedFiles) Read(ctx context.Context, f tablecheck.File) ([]byte, error) {
	opened, err := provider.OpenVersion(ctx, plan.FileRange{Path: f.Name, Length: f.Size, Size: f.Size, Stamp: f.Version})
	if err != nil {
		return nil, err
	}
	text := make([]byte, f.Size)
	_, err = io.ReadFull(io.NewSectionReader(opened, 0, f.Size), text)
	return text, errors.Join(err, opened.Close())
}
