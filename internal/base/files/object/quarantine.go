package object

import (
	"bytes"
	"context"
	"errors"
	"io"
	"slices"

	"golang.org/x/sync/errgroup"

	"fletch/internal/base/files/manifest"
	"fletch/internal/base/plan"
)

// The quarantine has one name for all jobs, so a job may change it only when its commit is certain. It stages the whole file before. Then any
// process that finds the manifest can finish the work, without knowing which attempts have won.

// stagedQuarantine returns the key of the staged file that a manifest describes. A stale process may stage another content, so the key has the
// checksum.
func (o *output) stagedQuarantine(m manifest.Manifest) string {
	return o.staged("quarantine-" + m.Quarantine.CRC32C)
}

// previousQuarantine returns the lines that an appended output keeps, and a part that describes them if there are any.
// A user may have removed or edited the file since m was written. It reads only the listed version, because a faster
// publisher of the job may replace the file. r may be nil.
func (o *output) previousQuarantine(
	ctx context.Context, m manifest.Manifest, there contents, r *plan.Removal,
) (left manifest.Remainder, _ []plan.Part, err error) {
	is, ok := there.files[manifest.QuarantineName]
	if _, complete := there.files[manifestName]; !ok || !complete || o.loc.Mode != plan.Append {
		return left, nil, nil
	}
	file := rangeReader(func(offset, length int64) ([]byte, error) { return o.bytes(ctx, is, offset, length) })
	if left, err = manifest.RemainderOf(file, is.Size, r); !left.Exists() {
		return left, nil, err
	}
	if q := m.Quarantine; q != nil && q.Bytes == is.Size && r == nil {
		return left, []plan.Part{{Rows: q.Rows, Bytes: q.Bytes, CRC32C: q.Sum()}}, nil
	}
	var lines manifest.Tally
	err = left.Copy(&lines)
	return left, []plan.Part{lines.Part}, err
}

// rangeReader is an io.ReaderAt for ranges that lie within an object.
type rangeReader func(offset, length int64) ([]byte, error)

func (read rangeReader) ReadAt(p []byte, offset int64) (int, error) {
	text, err := read(offset, int64(len(p)))
	return copy(p, text), err
}

// stageQuarantine stages the file that a manifest describes, unless it stays as it is: the earlier lines, and then
// those that attempts have quarantined.
func (o *output) stageQuarantine(
	ctx context.Context, m manifest.Manifest, earlier manifest.Remainder, parts []plan.Part,
) error {
	if len(parts) == 0 && !earlier.Cut || m.Quarantine == nil {
		return nil
	}
	return o.writeObject(o.stagedQuarantine(m), func(w io.Writer) error {
		if err := earlier.Copy(w); err != nil {
			return err
		}
		for some := range slices.Chunk(parts, partsAtOnce) {
			if err := o.joinQuarantine(ctx, w, some); err != nil {
				return err
			}
		}
		return nil
	})
}

// Each of thousands of tasks may have quarantined a few records. So partsAtOnce parts of up to smallPartBytes are read at the same time.
const partsAtOnce, smallPartBytes = 32, 256 << 10

// joinQuarantine writes some staged parts, one after the other.
func (o *output) joinQuarantine(ctx context.Context, w io.Writer, parts []plan.Part) error {
	var reads errgroup.Group
	ahead := make([]*bytes.Buffer, len(parts))
	for i, p := range parts {
		if p.Bytes <= smallPartBytes && len(parts) > 1 {
			ahead[i] = new(bytes.Buffer)
			reads.Go(func() error { return o.ReadQuarantine(ctx, ahead[i], p) })
		}
	}
	err := reads.Wait()
	for i := 0; i < len(parts) && err == nil; i++ {
		if ahead[i] != nil {
			_, err = ahead[i].WriteTo(w)
		} else {
			err = o.ReadQuarantine(ctx, w, parts[i])
		}
	}
	return err
}

// ReadQuarantine implements publish.Output.
func (o *output) ReadQuarantine(ctx context.Context, w io.Writer, p plan.Part) error {
	sum, err := o.copy(ctx, w, o.staged(p.Name), p.Bytes)
	if err != nil {
		return err
	}
	return o.checkSum(p.Name, p, sum)
}

// fenceQuarantine abandons the uploads of the quarantine that stale processes of earlier jobs may still complete. A job does that before its
// commit, when it has no such upload itself. version is that of the manifest before the commit.
func (o *output) fenceQuarantine(ctx context.Context, version string) error {
	key := o.key(manifest.QuarantineName)
	uploads, err := o.client.Unfinished(ctx, key)
	if uploads = slices.DeleteFunc(uploads, func(u Upload) bool { return u.Key != key }); err != nil || len(uploads) == 0 {
		return err
	}
	holder, _, err := o.held(ctx)
	if err != nil {
		return err
	}
	_, is, err := o.readManifest(ctx)
	if err != nil || is != version || holder.Decided != nil { // another publisher is past this point, and the uploads may be its own
		return err
	}
	return o.abandon(ctx, uploads)
}

// publishQuarantine gives the staged file of the job's manifest its name. It does nothing if another process has done that.
func (o *output) publishQuarantine(ctx context.Context, m manifest.Manifest) error {
	if m.Job != o.jobID || m.Quarantine == nil {
		return nil
	}
	staged := o.stagedQuarantine(m)
	for tries := 0; ; tries++ {
		err := o.writeObject(o.key(manifest.QuarantineName), func(w io.Writer) error {
			_, err := o.copy(ctx, w, staged, m.Quarantine.Bytes)
			return err
		})
		if err == nil {
			return o.client.Delete(ctx, staged)
		}
		// The staged file and the reservation are removed only after the file was published.
		if _, missing := o.client.Stat(ctx, staged); errors.Is(missing, ErrNotFound) || errors.Is(err, errEnded) {
			return nil
		}
		// Another process may have written one of the two files or abandoned the upload, or an answer was lost.
		if !errors.Is(err, ErrChanged) && !errors.Is(err, ErrNotFound) || tries == maxReads {
			return err
		}
	}
}

// replaceQuarantine completes the quarantine, unless the job has ended: this process may be stale. If the job ends after the check, a later job
// that changes the file makes the write fail, by another version or by fenceQuarantine.
func (o *output) replaceQuarantine(ctx context.Context, c committed) error {
	key := o.key(manifest.QuarantineName)
	was, err := o.quarantineVersion(ctx)
	if err != nil {
		return err
	}
	if c.Upload != "" {
		return o.client.Complete(ctx, key, c.Upload, c.Tags)
	}
	is, err := o.client.Put(ctx, key, c.Content, Condition{Absent: was == "", Version: was})
	if err != nil {
		return err
	}
	// The condition also holds if there was no file, and a later job has removed the one that another process has written since.
	m, _, err := o.readManifest(ctx)
	if err == nil && m.Job != "" && m.Quarantine == nil {
		err = o.client.DeleteVersion(ctx, key, is)
	}
	return err
}

// removeQuarantine removes the file, unless the job has ended.
func (o *output) removeQuarantine(ctx context.Context) error {
	version, err := o.quarantineVersion(ctx)
	if errors.Is(err, errEnded) {
		return nil
	}
	if err != nil || version == "" {
		return err
	}
	return o.client.DeleteVersion(ctx, o.key(manifest.QuarantineName), version)
}

// quarantineVersion returns a version of the file from before the end of the job, or errEnded. It is empty if there was no file.
func (o *output) quarantineVersion(ctx context.Context) (string, error) {
	is, err := o.client.Stat(ctx, o.key(manifest.QuarantineName))
	if err != nil && !errors.Is(err, ErrNotFound) {
		return "", err
	}
	holder, _, err := o.holder(ctx)
	if err != nil {
		return "", err
	}
	m, _, err := o.readManifest(ctx) // a late begin step may reserve the output again
	if err == nil && (holder.Job != o.jobID || m.Job != o.jobID && m.Job != "") {
		err = errEnded
	}
	return is.Version, err
}

// writeObject uploads an object of any size, and makes it visible. If that fails, the object stays as it is.
func (o *output) writeObject(key string, write func(io.Writer) error) error {
	f, isQuarantine := o.newFile(key), key == o.key(manifest.QuarantineName)
	var c committed
	err := write(f)
	if err == nil {
		c, err = f.flush()
	}
	if err == nil && isQuarantine {
		err = o.replaceQuarantine(afterReserve(), c)
	} else if err == nil {
		err = o.complete(afterReserve(), key, c, Condition{})
	}
	err = errors.Join(err, f.Close())
	if err != nil && isQuarantine { // clean can't tell whose upload this is once the reservation is gone
		err = errors.Join(err, f.abandon())
	}
	return err
}
