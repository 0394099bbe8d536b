package object

import (
	"bytes"
	"context"
	"errors"
	"io"

	"fletch/engine/plan"
	"fletch/storage/internal/manifest"
)

// The quarantine has one name for all jobs, so a job that replaces or extends an output may change it only after it has written the manifest.
// It stages the whole file before. Then any process that finds the manifest can finish the work, without knowing which attempts have won.

// stagedQuarantine returns the key of the staged file that a manifest describes. A stale process may stage another content, so the key has the
// checksum.
func (o *output) stagedQuarantine(m manifest.Manifest) string {
	return o.staged("quarantine-" + m.Quarantine.CRC32C)
}

// previousQuarantine describes the file that an appended output continues, if there is one. A user may have removed or edited it since m was
// written.
func (o *output) previousQuarantine(ctx context.Context, m manifest.Manifest, there contents) ([]plan.Part, error) {
	is, ok := there.files[manifest.QuarantineName]
	if _, complete := there.files[manifestName]; !ok || !complete || o.loc.Mode != plan.Append {
		return nil, nil
	}
	if q := m.Quarantine; q != nil && q.Bytes == is.Size {
		return []plan.Part{{Rows: q.Rows, Bytes: q.Bytes, CRC32C: q.Sum()}}, nil
	}
	var lines lineCount
	sum, err := o.copy(ctx, &lines, is.Key, is.Size)
	return []plan.Part{{Rows: int64(lines), Bytes: is.Size, CRC32C: sum}}, err
}

type lineCount int64

func (n *lineCount) Write(p []byte) (int, error) {
	*n += lineCount(bytes.Count(p, []byte("\n")))
	return len(p), nil
}

// assembleQuarantine writes the file that a manifest describes: the existing records, and then those that attempts have quarantined. It is staged,
// unless the output is new.
func (o *output) assembleQuarantine(ctx context.Context, m manifest.Manifest, parts []plan.Part) error {
	if len(parts) == 0 || m.Quarantine == nil {
		return nil
	}
	key, before := o.stagedQuarantine(m), m.Quarantine.Bytes
	if o.loc.Mode == plan.Create {
		key = o.key(manifest.QuarantineName)
	}
	for _, p := range parts {
		before -= p.Bytes
	}
	complete := func(c committed) error { return o.complete(afterReserve(), key, c, Condition{}) }
	return o.writeObject(key, complete, func(w io.Writer) error {
		if before > 0 {
			if _, err := o.copy(ctx, w, o.key(manifest.QuarantineName), before); err != nil {
				return err
			}
		}
		for _, p := range parts {
			sum, err := o.copy(ctx, w, o.staged(p.Name), p.Bytes)
			if err == nil {
				err = o.checkSum(p.Name, p, sum)
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
}

// publishQuarantine gives the staged file of the job's manifest its name. It does nothing if there is none.
func (o *output) publishQuarantine(ctx context.Context, m manifest.Manifest) error {
	if m.Job != o.jobID || m.Quarantine == nil {
		return nil
	}
	staged := o.stagedQuarantine(m)
	replace := func(c committed) error { return o.replaceQuarantine(afterReserve(), c) }
	err := o.writeObject(o.key(manifest.QuarantineName), replace, func(w io.Writer) error {
		_, err := o.copy(ctx, w, staged, m.Quarantine.Bytes)
		return err
	})
	if err == nil {
		return o.client.Delete(ctx, staged)
	}
	if _, missing := o.client.Stat(ctx, staged); errors.Is(missing, ErrNotFound) { // it is removed only after it was published
		return nil
	}
	return err
}

// replaceQuarantine completes the quarantine, unless a later job has published the output: this process may be stale. That job changes the file
// only after the manifest, so a write that is conditional on a version from before the check can't undo its work. An upload has no condition.
func (o *output) replaceQuarantine(ctx context.Context, c committed) error {
	key := o.key(manifest.QuarantineName)
	for tries := 0; ; tries++ {
		was, err := o.client.Stat(ctx, key)
		if err != nil && !errors.Is(err, ErrNotFound) {
			return err
		}
		switch m, _, err := o.readManifest(ctx); {
		case err != nil:
			return err
		case m.Job != o.jobID:
			return permanentf("%w, and its output has changed since", errEnded)
		case c.Upload != "":
			return o.complete(ctx, key, c, Condition{})
		}
		_, err = o.client.Put(ctx, key, c.Content, Condition{Absent: was.Version == "", Version: was.Version})
		if !errors.Is(err, ErrChanged) || tries == maxReads { // another process of the job may have written it, or an answer was lost
			return err
		}
	}
}

// writeObject uploads an object of any size, and lets complete make it visible. If that fails, the object stays as it is.
func (o *output) writeObject(key string, complete func(committed) error, write func(io.Writer) error) error {
	f := &file{output: o, key: key}
	var c committed
	err := write(f)
	if err == nil {
		c, err = f.flush()
	}
	if err == nil {
		err = complete(c)
	}
	err = errors.Join(err, f.Close())
	if err != nil && key == o.key(manifest.QuarantineName) { // clean can't tell whose upload this is once the reservation is gone
		err = errors.Join(err, f.abandon())
	}
	return err
}
