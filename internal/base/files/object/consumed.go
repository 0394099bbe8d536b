package object

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path"

	"fletch/internal/base/files/consumed"
	"fletch/internal/base/files/manifest"
)

// Each job that consumes files writes the whole list under a name of its own, before the manifest that names it. The earlier list is removed
// after that. So the conditional write of the manifest commits the list together with the parts.

func consumedName(job string) string { return manifest.ConsumedName + "-" + job }

// Consumed returns what the output has consumed. It changes nothing in the store.
func (o *output) Consumed(ctx context.Context) (consumed.Output, error) {
	m, version, err := o.readManifest(ctx)
	for tries := 0; err == nil; tries++ {
		out, failed := o.consumedAt(ctx, m)
		if out.File != nil || m.Job != "" && m.Consumed == nil {
			return out, nil
		}
		// What is missing, or is there without a list, means nothing if another job has published the output meanwhile.
		was := version
		if m, version, err = o.readManifest(ctx); err == nil && version == was && !errors.Is(failed, ErrChanged) {
			return out, o.wrap(failed)
		}
		if err == nil && tries == maxListings {
			err = errors.New("other jobs change it all the time: run the job again")
		}
	}
	return consumed.Output{}, o.wrap(err)
}

func (o *output) consumedAt(ctx context.Context, m manifest.Manifest) (out consumed.Output, err error) {
	out.Manifest = m
	if m.Job == "" {
		out.Occupied, err = o.isOccupied(ctx)
	} else if m.Consumed != nil && consumed.Check(m.Consumed) == nil { // otherwise Output.List reports it
		out.File, err = o.download(ctx, m.Consumed)
	}
	return out, err
}

// isOccupied reports whether the output has files of Fletch, other than those of a job that has not published them.
func (o *output) isOccupied(ctx context.Context) (bool, error) {
	holder, _, err := o.holder(ctx)
	if err != nil {
		return false, err
	}
	there, err := o.list(ctx, nil)
	if err != nil {
		return false, err
	}
	later, _, err := o.holder(ctx)
	there.jobs[holder.Job], there.jobs[later.Job] = true, true // a job without parts stages nothing
	delete(there.jobs, "")
	for name := range there.files {
		if manifest.IsOwn(path.Base(name)) && !there.isOrphan(name, nil) {
			return true, err
		}
	}
	return false, err
}

// maxHeldList is the size up to which a list is held in memory, in bytes.
const maxHeldList = 1 << 20

// download returns a copy of a list, because each listed file needs a read in it. A large one is in a temporary file without a name.
// It returns nil if the list is missing.
func (o *output) download(ctx context.Context, d *manifest.Consumed) (consumed.File, error) {
	is, err := o.client.Stat(ctx, o.key(d.Name))
	if err != nil {
		return nil, Ignore(err, ErrNotFound)
	}
	size := min(is.Size, d.Bytes+1) // enough to see that it is too long
	if size <= maxHeldList {
		text, err := o.bytes(ctx, is, 0, size)
		if err != nil {
			return nil, Ignore(err, ErrNotFound)
		}
		return consumed.InMemory(text), nil
	}
	f, err := os.CreateTemp("", "fletch-consumed-")
	if err != nil {
		return nil, fmt.Errorf("copy its list of consumed files: set TMPDIR to a directory with room for %d bytes: %w", size, err)
	}
	if err = os.Remove(f.Name()); err == nil {
		_, err = o.copy(ctx, f, is.Key, size)
	}
	if err != nil {
		return nil, errors.Join(Ignore(err, ErrNotFound), f.Close())
	}
	return f, nil
}
