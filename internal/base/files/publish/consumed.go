package publish

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"

	"fletch/internal/base/files/consumed"
	"fletch/internal/base/files/localfs"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/plan"
	"fletch/internal/base/sys/vfs"
)

// With OnlyNewFiles, the records of each input file reach the output exactly once. Invariants:
//
//  1. The list of consumed files and the parts that were made from them have one commit point, because the manifest describes both. After any
//     crash, the output has both or neither.
//  2. The list step writes nothing to the output. So a job that fails before its commit has consumed nothing.
//  3. A job commits only if the output still has the list against which it chose its files (consumed.ChangeFor). So of two jobs that chose
//     the same file, one fails. The check holds until the commit point: the rename of a new directory replaces nothing, an exchange is
//     made with sole access (acquire), and a store writes the manifest conditionally.
//  4. A list is verified against the manifest before it is used or extended. A damaged or missing list fails the job unless the user adopts
//     the present files. If it counted as empty, all files would be read again.

// OpenConsumed returns what an output has consumed.
func OpenConsumed(ctx context.Context, loc plan.Location) (consumed.Output, error) {
	if path, ok := PathOf(loc); ok && !loc.ByManifest { // then only that protocol knows which files count
		if err := CheckNothingLost(ctx, path); err != nil {
			return consumed.Output{}, fmt.Errorf("output %s: %w", path, err)
		}
		loc.ByManifest = hasManifestLeftovers(path)
	}
	o, path, err := locate("list", loc)
	if err != nil {
		return consumed.Output{}, err
	} else if o != nil {
		return o.Consumed(ctx)
	}
	for ctx.Err() == nil {
		dir, err := vfs.OpenDir(path)
		if errors.Is(err, fs.ErrNotExist) {
			return consumed.Output{}, nil
		}
		if err != nil {
			return consumed.Output{}, cmp.Or(checkPrevious(path, loc), err) // checkPrevious has the better message
		}
		o, current, err := ConsumedIn(dir, path)
		if err = errors.Join(err, dir.Close()); current || err != nil {
			return o, err
		}
	}
	return consumed.Output{}, context.Cause(ctx)
}

// ConsumedIn reads a directory that was at a path. If it has been swapped out since, it is being emptied, so what is missing in it means
// nothing. current is false then.
func ConsumedIn(dir vfs.File, path string) (o consumed.Output, current bool, err error) {
	if o, err = readConsumed(dir); o.File == nil {
		if moved, err := hasMoved(dir, path); moved || err != nil {
			return consumed.Output{}, false, err
		}
	}
	if err != nil {
		err = fmt.Errorf("output %s: look for its list of consumed files: %w", path, err)
	}
	return o, true, err
}

func readConsumed(dir vfs.File) (o consumed.Output, err error) {
	if o.Manifest, err = readManifest(dir.StablePath()); err != nil {
		return o, err
	}
	d := o.Manifest.Consumed
	if d == nil && o.Manifest.Job != "" {
		return o, nil
	} else if d == nil {
		names, err := dir.Readdirnames(-1)
		o.Occupied = slices.ContainsFunc(names, manifest.IsOwn)
		return o, err
	}
	if consumed.Check(d) != nil {
		return o, nil //nolint:nilerr // Output.List reports it, unless the user adopts the present files
	}
	o.File, err = openIndex(dir.StablePath(), d)
	return o, err
}

// hasMoved reports whether an open directory is no longer at a path.
func hasMoved(dir vfs.File, path string) (bool, error) {
	opened, failed := dir.Stat()
	named, missing := vfs.Lstat(path)
	err := cmp.Or(failed, missing)
	if localfs.IsGone(err) {
		return true, nil
	}
	return err == nil && !vfs.SameFile(opened, named), err
}

// openIndex opens the list of consumed files in a directory. It returns nil if that is missing.
func openIndex(dir string, d *manifest.Consumed) (consumed.File, error) {
	f, err := vfs.OpenRegular(filepath.Join(dir, d.Name))
	if localfs.IsMissing(err) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	return f, nil
}
