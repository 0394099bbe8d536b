package object

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"

	"fletch/fault"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/plan"
	"fletch/internal/base/plan/where"
)

// suspects are the directories in a listing that may contain unpublished files: there is a reservation, or its name was not in the same page as the
// files, so that a job may have published something in between. The value is false if the listing has seen, before any part, that there was no
// reservation.
type suspects map[string]bool

// versions are those of manifests before a listing, by the directories of their outputs.
type versions struct {
	free     map[string]string // at a moment without a reservation
	reserved map[string]string // at a moment when the listing before lacked some of the parts that count
}

// noteOutput remembers which directories may be outputs.
func (l *listing) noteOutput(o Object, covers func(key string) bool) {
	end := strings.LastIndexByte(o.Key, '/') + 1
	if dir, ok := strings.CutSuffix(o.Key, reservedName); ok && (dir == "" || strings.HasSuffix(dir, "/")) {
		l.suspects[dir] = true
	} else if o.Key[end:] == manifestName {
		l.manifests[o.Key[:end]] = o.Version
		if l.client.Limits().Unordered { // the listing may have missed both the old parts and the new ones
			l.suspects[o.Key[:end]] = true
		}
	} else if strings.HasPrefix(o.Key[end:], "part-") {
		if dir := outputOf(o.Key); l.client.Limits().Unordered {
			l.suspects[dir] = true
		} else if !covers(dir + reservedName) {
			l.suspects[dir] = l.suspects[dir] || !strings.HasPrefix(dir, l.fixed()) || o.Key < dir+reservedName
		}
	}
}

// directoryOf returns a key up to its last slash.
func directoryOf(key string) string { return key[:strings.LastIndexByte(key, '/')+1] }

// outputOf returns the directory of the output that has a part. Directories such as country=DE belong to an output.
func outputOf(part string) string {
	dir := directoryOf(part)
	for {
		above := directoryOf(strings.TrimSuffix(dir, "/"))
		if _, _, ok := where.Directory(strings.TrimSuffix(dir[len(above):], "/")); !ok {
			return dir
		}
		dir = above
	}
}

// dropUnpublished removes the objects that are not published, because a job is publishing or replacing their output. It sets again if something has
// changed since the listing began.
//
// An output has not changed if its manifest has the same version after the listing as at a moment before it, and there is no reservation at
// both times. The earlier version comes from before, unless the listing itself began with the manifest.
func (l *listing) dropUnpublished(ctx context.Context, objects []Object, before versions) (settled []Object, again bool, err error) {
	if len(objects) == 1 && objects[0].Key == l.name.key {
		return objects, false, nil
	}
	for dir, unseen := range l.suspects {
		if !strings.HasPrefix(l.fixedDirectory(), dir) && !l.enters(dir) {
			continue
		}
		text, _, err := l.content(ctx, dir+reservedName)
		if err != nil {
			return nil, false, err
		}
		if text == nil {
			is, err := l.client.Stat(ctx, dir+manifestName)
			if err != nil && !errors.Is(err, ErrNotFound) {
				return nil, false, err
			}
			was, ok := before.free[dir]
			if !unseen {
				was, ok = l.manifests[dir], true
			}
			delete(before.free, dir)
			if ok && was == is.Version {
				continue
			}
			again = true
			if text, _, err = l.content(ctx, dir+reservedName); err != nil {
				return nil, false, err
			}
			if text == nil { // nor was there a reservation when the manifest had this version
				before.free[dir] = is.Version
			}
			continue
		}
		var r manifest.Reservation
		if err := json.Unmarshal(text, &r); err != nil {
			return nil, false, fault.Permanentf("input %v: the reservation %v %w (%w)",
				l.name, l.name.with(dir+reservedName), manifest.ErrDamagedReservation, err)
		}
		counts, err := l.published(ctx, dir, r)
		if err != nil {
			return nil, false, err
		}
		if !counts.complete(l, objects) && before.reserved[dir] != counts.version {
			before.reserved[dir], again = counts.version, true // if the manifest stays as it is, somebody has removed parts
		}
		objects = slices.DeleteFunc(objects, func(o Object) bool { return strings.HasPrefix(o.Key, dir) && !counts.Has(o.Key[len(dir):]) })
	}
	return objects, again, nil
}

// visibleFiles are the files of a reserved output that readers may see.
type visibleFiles struct {
	manifest.Visible
	dir     string
	version string // of the manifest
}

// published returns the files of a reserved output that readers may see.
func (l *listing) published(ctx context.Context, dir string, r manifest.Reservation) (visibleFiles, error) {
	text, version, err := l.content(ctx, dir+manifestName)
	if err != nil {
		return visibleFiles{}, err
	}
	if text == nil && r.Mode != plan.Append {
		if strings.HasPrefix(l.fixedDirectory(), dir) {
			return visibleFiles{}, fault.Permanentf("input %v is the output of job %s, which has not published it yet: wait until the job has ended", l.name, r.Job)
		}
		l.leaveOut(dir)
		return visibleFiles{}, nil
	}
	return visibleFiles{manifest.Parse(text).VisibleDuring(r), dir, version}, nil
}

// complete reports whether a listing has all parts that it should have.
func (c *visibleFiles) complete(l *listing, objects []Object) bool {
	for name := range c.Parts {
		if !has(objects, c.dir+name) && l.means(c.dir+name) {
			return false
		}
	}
	return true
}

// means reports whether the listing would contain an object of that name.
func (l *listing) means(key string) bool {
	one := &listing{client: l.client, name: l.name, skip: l.skip, base: l.base, glob: l.glob, suspects: suspects{}}
	one.add(Object{Key: key}, func(string) bool { return true })
	return len(one.below)+len(one.matches) > 0 && !l.skip(l.name.with(directoryOf(key)).String())
}

// content returns an object and its version, or nil if there is none.
func (l *listing) content(ctx context.Context, key string) (text []byte, version string, err error) {
	text, version, err = (&output{client: l.client, name: l.name}).read(ctx, key)
	if errors.Is(err, ErrNotFound) {
		return nil, "", nil
	}
	return text, version, err
}
