package tablecheck

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"fletch/internal/base/files/provider"
)

// File is a file in a Tree.
type File = provider.Object

// Tree is a file system or a store. Several goroutines may use it. An error that another try would not fix, such as a refused permission, has
// the class User or Permanent.
type Tree interface {
	// List returns the files of a directory whose names begin with a prefix, such as t/_delta_log/0. It may add files of subdirectories. It
	// may stop once it has seen enough files or subdirectories, and then sets more. A directory that does not exist has no files.
	List(ctx context.Context, prefix string, enough int) (files []File, more bool, err error)
	// Walk is like List, for all files below a directory. It may leave out those that an input would leave out.
	Walk(ctx context.Context, dir string, enough int) (files []File, more bool, err error)
	// Read returns the content of a file whose size the caller has checked.
	Read(ctx context.Context, f File) ([]byte, error)
}

// The limits for one table. They keep its memory below some hundred MiB, and the time within what a listing may take.
const (
	maxRequests = 16 // at the same time
	maxListed   = 500_000
	maxLogFiles = 10_000
	maxLogBytes = 128 << 20
	// maxJSONBytes and maxJSONValues limit one JSON text. Values are limited because one as short as {} becomes a whole struct.
	maxJSONBytes  = 32 << 20
	maxJSONValues = 1 << 20
)

// listAll returns the files of a directory without those of its subdirectories.
func listAll(ctx context.Context, tree Tree, dir string) ([]File, error) {
	files, more, err := tree.List(ctx, dir, maxListed)
	if more {
		return nil, unprovenf("%s has more than the %d files that Fletch checks", dir, maxListed)
	}
	return slices.DeleteFunc(files, func(f File) bool { return strings.Contains(f.Name[len(dir):], "/") }), err
}

// replay calls apply with the content of each file of a log, in their order.
func replay(ctx context.Context, tree Tree, log []File, apply func(text []byte) error) error {
	var total int64
	for _, f := range log {
		total += min(f.Size, maxLogBytes+1)
	}
	if len(log) > maxLogFiles || total > maxLogBytes {
		return unprovenf("its log has more than the %d files or %d MiB that Fletch checks", maxLogFiles, maxLogBytes>>20)
	}
	for some := range slices.Chunk(log, maxRequests) {
		texts := make([][]byte, len(some))
		var g errgroup.Group
		for i, f := range some {
			g.Go(func() (err error) {
				texts[i], err = tree.Read(ctx, f)
				return err
			})
		}
		if err := errors.Join(g.Wait(), context.Cause(ctx)); err != nil {
			return err
		}
		for i, text := range texts {
			if err := apply(text); err != nil {
				return unprovenf("%s can't be read: %w", some[i].Name, err)
			}
		}
	}
	return nil
}

var errTooLarge = errors.New("it is larger than what Fletch checks")

// decode parses a JSON text within the limits.
func decode[T any](text []byte) (v T, err error) {
	if len(text) > maxJSONBytes || bytes.Count(text, []byte(",")) > maxJSONValues {
		return v, errTooLarge
	}
	err = json.Unmarshal(text, &v)
	return v, err
}

// decodeLines calls f with the JSON value of each line that is not empty. f returns how many files it knows by then.
func decodeLines[T any](text []byte, f func(*T) (files int)) error {
	for line := range bytes.Lines(text) {
		if len(bytes.TrimSpace(line)) == 0 {
			continue
		}
		v, err := decode[T](line)
		if err != nil {
			return err
		}
		if f(&v) > maxListed {
			return errTooLarge
		}
	}
	return nil
}
