package publish

import (
	"context"
	"io"
	"path/filepath"

	"fletch/internal/base/files/localfs"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/plan"
	"fletch/internal/base/sys/vfs"
)

func (o *dirOutput) ReadQuarantine(_ context.Context, w io.Writer, p plan.Part) error {
	path, err := o.staged(p.Name)
	if err != nil {
		return err
	}
	return copyContent(w, path, p)
}

// writeQuarantine gives the directory that becomes the output its quarantine, and returns parts that describe it. If
// the job extends an output, that directory has a link to the earlier lines, of which a repair removes some. The staged
// parts remain until the staging directory is removed, so this may be repeated.
func (o *dirOutput) writeQuarantine(
	ready string, extends bool, r *plan.Removal, parts []plan.Part,
) ([]plan.Part, error) {
	path := filepath.Join(ready, manifest.QuarantineName)
	var earlier manifest.Remainder
	var sources []string
	if extends {
		f, err := vfs.OpenRegular(path)
		if err == nil {
			defer f.Close()
			sources = []string{path}
			if earlier, err = remainderOf(f, r); err != nil {
				return nil, err
			}
		} else if !localfs.IsMissing(err) {
			return nil, err
		}
	}
	if !earlier.Exists() && len(parts) == 0 {
		if earlier.Cut {
			return nil, vfs.Remove(path)
		}
		return nil, nil
	}
	for _, p := range parts {
		sources = append(sources, filepath.Join(o.staging.dir, p.Name))
	}
	var lines manifest.Tally
	err := o.writeAtomically(path, func(w io.Writer) error {
		err := earlier.Copy(io.MultiWriter(w, &lines))
		for i := 0; i < len(parts) && err == nil; i++ {
			err = o.ReadQuarantine(context.Background(), w, parts[i])
		}
		return err
	}, sources...)
	return append([]plan.Part{lines.Part}, parts...), err
}

func remainderOf(f vfs.File, r *plan.Removal) (manifest.Remainder, error) {
	info, err := f.Stat()
	if err != nil {
		return manifest.Remainder{}, err
	}
	return manifest.RemainderOf(f, info.Size(), r)
}
