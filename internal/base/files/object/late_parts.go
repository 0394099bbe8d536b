package object

import (
	"context"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"fletch/internal/base/files/manifest"
	"fletch/internal/base/files/object/retry"
)

// A write of a part that has timed out may land after a clean-up has removed the part, and no condition can prevent
// that. The manifest does not name such a part, but neither does it name one that a user has copied from another
// output. A tombstone tells them apart:
//
//  1. The publisher writes an empty tombstone, which has no effect: the job may yet be published.
//  2. The clean-up that removes the job's parts, after an abort, a replacement or a repair, first activates it.
//  3. From then on, readers ignore the job's parts unless the manifest names them, and clean-ups remove them.
const (
	// tombstoneName is followed by the Unix time, a dash and the job. It sorts just after the reservation, which
	// listings do not skip.
	tombstoneName = stagingName + manifest.TombstonePrefix
	// tombstoneTime is far longer than a request can be in flight, or than clocks differ.
	tombstoneTime = 24 * time.Hour
)

type tombstone struct {
	dir     string // of the output, with a slash at the end
	job     string
	created time.Time
	active  bool // it has content
}

func parseTombstone(o Object) (_ tombstone, ok bool) {
	dir, rest, ok := strings.Cut(o.Key, "/"+tombstoneName)
	if !ok {
		return tombstone{}, false
	}
	job, created, ok := manifest.ParseTombstone(manifest.TombstonePrefix + rest)
	return tombstone{dir: dir + "/", job: job, created: created, active: o.Size > 0}, ok
}

func (t tombstone) key() string {
	return fmt.Sprintf("%s%s%d-%s", t.dir, tombstoneName, t.created.Unix(), t.job)
}

// complete creates an object from the committed content or chunks. It succeeds if that was already done.
func (o *output) complete(ctx context.Context, key string, c committed, when Condition) error {
	if strings.HasPrefix(key, o.key(stagingName)) { // no reader sees it
		return o.completeOnce(ctx, key, c, when)
	}
	doubt := func() { o.tombstone.CompareAndSwap(nil, &tombstone{dir: o.key(""), job: o.jobID, created: time.Now()}) }
	err := o.completeOnce(retry.Observed(ctx, doubt), key, c, when)
	if !retry.IsTransient(err) {
		return err
	}
	doubt()
	_, failed := o.client.Put(ctx, o.tombstone.Load().key(), nil, Condition{Absent: true})
	if Ignore(failed, ErrChanged) != nil {
		return err
	}
	// The store answers again. If the job is published, the late write doubles no rows for other programs either.
	return o.completeOnce(ctx, key, c, when)
}

// updateTombstones activates those of the jobs whose parts a clean-up is about to remove, and empties those of
// published jobs. replaced says that this job has replaced the output.
func (o *output) updateTombstones(ctx context.Context, there contents, m manifest.Manifest, replaced bool) error {
	all := there.tombstones
	isOwn := func(t tombstone) bool { return t.job == o.jobID }
	if own := o.tombstone.Load(); own != nil && !slices.ContainsFunc(all, isOwn) {
		all = append(all, *own)
	}
	for _, t := range all {
		var err error
		repaired := slices.ContainsFunc(m.Removed, func(name string) bool { return manifest.Wrote(t.job, name) })
		switch published := m.HasResultOf(t.job); {
		case published && t.active: // its manifest has landed late
			_, err = o.client.Put(ctx, t.key(), nil, Condition{})
		case !published && !t.active && (replaced || repaired || there.jobs[t.job]):
			err = o.activate(ctx, t)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (o *output) activate(ctx context.Context, t tombstone) error {
	_, err := o.client.Put(ctx, t.key(), []byte("removed\n"), Condition{})
	return err
}

// dropLateParts removes the parts that have landed after their clean-up.
func (l *listing) dropLateParts(ctx context.Context, objects []Object) ([]Object, error) {
	if len(objects) == 1 && objects[0].Key == l.name.key {
		return objects, nil
	}
	if err := l.listTombstones(ctx, objects); err != nil {
		return nil, err
	}
	for _, t := range l.tombstones {
		ofJob := func(o Object) bool { return strings.HasPrefix(o.Key, t.dir) && manifest.Wrote(t.job, o.Key) }
		if !slices.ContainsFunc(objects, ofJob) {
			continue
		}
		text, _, err := l.content(ctx, t.dir+manifestName)
		if err != nil {
			return nil, err
		}
		named := namesIn(manifest.Parse(text)) // the output may have been restored
		objects = slices.DeleteFunc(objects, func(o Object) bool { return ofJob(o) && !named[o.Key[len(t.dir):]] })
	}
	return objects, nil
}

// listTombstones finds those that are outside the listing, as with the input counts/part-*.
func (l *listing) listTombstones(ctx context.Context, objects []Object) error {
	isAttempts := func(o Object) bool { return manifest.IsAttemptPart(path.Base(o.Key)) }
	for _, dir := range slices.Sorted(maps.Keys(l.suspects)) {
		if strings.HasPrefix(dir, l.fixed()) || !slices.ContainsFunc(objects, isAttempts) {
			continue
		}
		page, err := l.client.List(ctx, dir+tombstoneName, Cursor{})
		if retry.IsTransient(err) || err != nil && ctx.Err() != nil { // otherwise it may list only its own prefix
			return err
		}
		for _, o := range page.Objects {
			l.noteTombstone(o)
		}
	}
	return nil
}

func (l *listing) noteTombstone(o Object) {
	if t, ok := parseTombstone(o); ok && t.active {
		l.tombstones = append(l.tombstones, t)
	}
}
