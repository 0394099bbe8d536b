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

// writeQuarantine writes the parts of the quarantine into one file. The parts remain until the staging directory is
// removed, so this may be repeated.
func (o *dirOutput) writeQuarantine(path string, parts []plan.Part) error {
	var sources []string
	for _, p := range parts {
		sources = append(sources, filepath.Join(o.staging.dir, p.Name))
	}
	return o.writeAtomically(path, func(w io.Writer) error {
		for _, p := range parts {
			if err := o.ReadQuarantine(context.Background(), w, p); err != nil {
				return err
			}
		}
		return nil
	}, sources...)
}

// previousQuarantine returns the quarantine that a directory has, as a part in the staging directory, or nothing.
func (o *dirOutput) previousQuarantine(dir string) ([]plan.Part, error) {
	part := plan.Part{Name: partName("quarantine-"+localfs.RandomHex(), 0)}
	path := filepath.Join(o.staging.dir, part.Name)
	if err := vfs.Link(filepath.Join(dir, manifest.QuarantineName), path); err != nil {
		if localfs.IsMissing(err) {
			err = nil
		}
		return nil, err
	}
	f, err := vfs.OpenRegular(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	lines := manifest.Tally{Part: part}
	_, err = io.Copy(&lines, f)
	return []plan.Part{lines.Part}, err
}
