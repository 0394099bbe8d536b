package object

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/bmatcuk/doublestar/v4"

	"fletch/fault"
	"fletch/internal/base/files/fileref"
	"fletch/internal/base/files/glob"
	"fletch/internal/base/files/provider"
)

// List implements provider.Provider.
func (s *store) List(ctx context.Context, pattern string) ([]provider.Info, error) {
	found, _, err := s.Find(ctx, pattern, func(string) bool { return false })
	infos := make([]provider.Info, len(found))
	for i, o := range found {
		infos[i] = o.Info
	}
	return infos, err
}

// maxListings is how often an input is listed again because outputs in it were published meanwhile.
const maxListings = 10

// Find implements provider.Versioned. A pattern names an object, all objects below a prefix, or the matches of a glob.
func (s *store) Find(ctx context.Context, pattern string, skip func(directory string) bool) (found []provider.Object, left []string, err error) {
	return s.FindObserved(ctx, pattern, skip, func(string) {}, nil)
}

// FindObserved is Find, and calls observe with the name of each object that the store lists, whether it belongs to the
// input or not. So at least one object of each directory is observed whose parent Find has entered. After each page but
// the last, the directory in which it ends is observed too, because Find may skip the rest of it.
//
// If drop is not nil, the objects of a directory or a glob for which it returns true are not held, and it is no error
// if there are none. It may be called several times for an object. A version is the options that Resolve returns, a
// space, and the store's own version.
func (s *store) FindObserved(
	ctx context.Context, pattern string, skip func(directory string) bool, observe func(name string),
	drop func(provider.Object) bool,
) (found []provider.Object, left []string, err error) {
	n, c, err := s.locate(ctx, pattern)
	if err != nil {
		return nil, nil, err
	}
	before := versions{map[string]string{}, map[string]string{}}
	for range maxListings {
		l := newListing(&pager{Client: c}, n, skip)
		l.drop = drop
		l.observe = observe
		if err := l.read(ctx); err != nil {
			return nil, nil, fmt.Errorf("input %v: %w", n, err)
		}
		objects, err := l.choose()
		if err != nil {
			return nil, nil, err
		}
		objects, again, err := l.dropUnpublished(ctx, objects, before)
		if err != nil {
			return nil, nil, err
		}
		if again {
			continue
		}
		if objects, err = l.dropLateParts(ctx, objects); err != nil {
			return nil, nil, err
		}
		for _, o := range objects {
			found = append(found, l.found(o))
		}
		for _, name := range l.left {
			left = append(left, n.with(name).String())
		}
		return found, left, nil
	}
	return nil, nil, fmt.Errorf("input %v: outputs in it were replaced during each of %d listings", n, maxListings)
}

// listing finds the objects that a name may mean. What it means is known only at the end, because a name that exists is not a glob.
type listing struct {
	client  Client
	name    name
	skip    func(directory string) bool
	drop    func(provider.Object) bool // see FindObserved; may be nil
	observe func(name string)          // likewise, but not nil

	base string        // the directory in which a glob begins; it ends in a slash unless it is empty
	glob *glob.Pattern // nil: the name is no glob, or not a valid one

	exact     *Object  // has exactly the name
	below     []Object // in the directory of the name
	dropped   bool     // there were more in that directory
	matches   []Object // of the glob
	left      []string
	markers   markers
	suspects  suspects
	manifests map[string]string // the versions of those that were listed, by directory

	tombstones []tombstone // the active ones

	last struct { // the directory that was looked at last
		name string
		in   bool
	}
}

func newListing(c Client, n name, skip func(string) bool) *listing {
	l := &listing{client: c, name: n, skip: skip, markers: markers{}, suspects: suspects{}, manifests: map[string]string{}}
	if glob.Is(n.key) {
		l.base = n.key[:strings.LastIndexByte(l.fixed(), '/')+1]
		if rest := strings.TrimSuffix(n.key[len(l.base):], "/"); doublestar.ValidatePattern(rest) {
			l.glob = glob.New(rest)
		}
	}
	return l
}

// found returns an object as Find does.
func (l *listing) found(o Object) provider.Object {
	return provider.Object{Name: l.name.with(o.Key).String(), Size: o.Size, Version: fileref.Stamp(l.name.options, o.Version)}
}

// fixed is what all keys begin with that the name can mean.
func (l *listing) fixed() string { return glob.Prefix(l.name.key) }

// directory returns the name as that of a directory.
func (l *listing) directory() string {
	if l.name.key == "" || strings.HasSuffix(l.name.key, "/") {
		return l.name.key
	}
	return l.name.key + "/"
}

// read lists the store, page by page.
func (l *listing) read(ctx context.Context) error {
	prefix, from, after := l.fixed(), Cursor{}, ""
	if l.client.Limits().Unordered && prefix == l.name.key && prefix != l.directory() { // spare the listing of the directory above
		if o, err := l.client.Stat(ctx, prefix); err == nil {
			l.markers.note(o)
			l.exact = &o
		} else if !errors.Is(err, ErrNotFound) {
			return err
		}
		prefix = l.directory()
	}
	bucket := l.name.with("").String()
	for first := true; ; first = false {
		page, err := l.client.List(ctx, prefix, from)
		if err != nil {
			if first && l.stat(ctx, err) {
				return nil
			}
			return err
		}
		covers := func(key string) bool {
			return strings.HasPrefix(key, prefix) && key > after && (page.Next == "" || key <= lastKey(page.Objects))
		}
		for _, o := range page.Objects {
			l.observe(bucket + o.Key)
			l.markers.note(o)
			l.add(o, covers)
		}
		if page.Next == "" {
			return nil
		}
		from = Cursor{Token: page.Next}
		if len(page.Objects) == 0 {
			continue
		}
		after = lastKey(page.Objects)
		l.observe(bucket + directoryOf(after))
		if dir := l.directory(); l.fixed() == l.name.key && !strings.HasPrefix(after, dir) {
			if after > dir {
				return nil
			}
			prefix, from, after = dir, Cursor{}, "" // skip names such as texts-old
		} else if end := l.skippableUntil(after); end > after {
			from.After, after = end, end
		}
	}
}

// stat looks for a single object. That may be allowed where listing is not.
func (l *listing) stat(ctx context.Context, refused error) bool {
	if fault.ClassOf(refused) == fault.Retryable || l.name.key == "" {
		return false
	}
	o, err := l.client.Stat(ctx, l.name.key)
	if err == nil {
		l.exact = &o
	}
	return err == nil
}

// lastName follows all names in a directory.
const lastName = "\U0010FFFD"

// beforeReserved follows all names that come before reservedName.
const beforeReserved = stagingName + "fletcg" + lastName

// skippableUntil returns the end of the largest directory around a key that the listing can skip. It is empty if there is none.
func (l *listing) skippableUntil(key string) string {
	for i := len(l.fixedDirectory()); ; {
		n := strings.IndexByte(key[i:], '/')
		if n < 0 {
			return ""
		}
		i += n + 1
		dir := key[:i]
		if !l.skip(l.name.with(dir).String()) && l.enters(dir) {
			continue
		}
		if above, ok := strings.CutSuffix(dir, stagingName); ok && key < above+reservedName {
			return above + beforeReserved // it has to be seen whether there is a reservation
		} else if ok && key < above+tombstoneName+lastName {
			return ""
		}
		return dir + lastName
	}
}

// fixedDirectory returns the directory in which the listing begins.
func (l *listing) fixedDirectory() string {
	if glob.Is(l.name.key) {
		return l.base
	}
	return l.directory()
}

// enters reports whether files below a directory may belong to the input.
func (l *listing) enters(dir string) bool {
	own := l.directory()
	if strings.HasPrefix(own, dir) {
		return true
	}
	if below, ok := strings.CutPrefix(dir, own); ok {
		in, _ := within(everything, below)
		return in
	}
	if l.glob == nil {
		return false
	}
	in, _ := within(l.glob, strings.TrimPrefix(dir, l.base))
	return in
}

var everything = glob.New("")

// within reports whether files below a directory can match a pattern. If the directory or one above it is ignored, it returns that.
func within(p *glob.Pattern, dir string) (in bool, ignored string) {
	for i, depth := 0, 1; ; depth++ {
		n := strings.IndexByte(dir[i:], '/')
		if n < 0 {
			return true, ""
		}
		name := dir[i : i+n]
		i += n + 1
		enters := p.Enters(dir[:i-1], depth)
		switch {
		case !enters && !p.Matches(dir[:i-1]):
			return false, ""
		case p.IgnoresDir(name):
			return false, dir[:i]
		case !enters:
			return false, ""
		}
	}
}

// add looks at the next object. covers reports whether a key would be in the same page.
func (l *listing) add(o Object, covers func(key string) bool) {
	l.noteOutput(o, covers)
	l.noteTombstone(o)
	dir := l.directory()
	switch {
	case strings.HasSuffix(o.Key, "/"): // it stands for an empty directory
	case o.Key == l.name.key:
		l.exact = &o
	case strings.HasPrefix(o.Key, dir):
		l.addIfMatch(&l.below, everything, dir, o)
	case l.glob != nil && strings.HasPrefix(o.Key, l.base):
		l.addIfMatch(&l.matches, l.glob, l.base, o)
	}
}

// addIfMatch adds an object to others if it matches a pattern and is not ignored.
func (l *listing) addIfMatch(to *[]Object, p *glob.Pattern, base string, o Object) {
	end := strings.LastIndexByte(o.Key, '/') + 1
	if dir := o.Key[:end]; dir != l.last.name || end == 0 {
		in, ignored := within(p, dir[len(base):])
		l.last.name, l.last.in = dir, in
		if ignored != "" && !l.skip(l.name.with(dir).String()) {
			l.leaveOut(base + ignored)
		}
	}
	switch {
	case !l.last.in || !p.Matches(o.Key[len(base):]):
	case p.Ignores(o.Key[end:]):
		l.leaveOut(o.Key)
	case l.drop != nil && l.drop(l.found(o)):
		l.dropped = l.dropped || to == &l.below
	default:
		*to = append(*to, o)
	}
}

func (l *listing) leaveOut(key string) {
	if len(l.left) == 0 || l.left[len(l.left)-1] != key {
		l.left = append(l.left, key)
	}
}

// choose returns the objects that the name means.
func (l *listing) choose() ([]Object, error) {
	n := l.name
	if l.exact != nil && l.markers[l.exact.Key] {
		l.exact = nil
	}
	listed := len(l.below) + len(l.matches)
	l.below, l.matches = slices.DeleteFunc(l.below, l.markers.has), slices.DeleteFunc(l.matches, l.markers.has)
	switch {
	case l.exact != nil && (len(l.below) > 0 || l.dropped) && l.exact.Size > 0:
		return nil, fault.Permanentf("input %v is an object, and there are others below %[1]v/: name %[1]v/ to read those, or move them", n)
	case len(l.below) > 0 || l.dropped:
		return l.below, nil
	case l.exact != nil:
		return []Object{*l.exact}, nil
	case glob.Is(n.key) && l.glob == nil:
		return nil, fault.Permanentf("input %v is not a valid glob: check its brackets and braces", n)
	case listed+len(l.left)+len(l.suspects) > 0 || l.markers[n.key] || l.drop != nil:
		return l.matches, nil
	case glob.Is(n.key):
		return nil, fault.Permanentf("no object matches the input %v (* stays within a directory, ** does not)", n)
	}
	return nil, fault.Permanentf("input %v does not exist: no object has this name, and none is below it", n)
}

func byKey(a, b Object) int { return cmp.Compare(a.Key, b.Key) }

// has reports whether objects, which are in the order of their keys, contain a key.
func has(objects []Object, key string) bool {
	_, ok := slices.BinarySearchFunc(objects, Object{Key: key}, byKey)
	return ok
}

// markers finds the empty objects that stand for directories. Some tools write p=1 beside p=1/a.parquet, without a
// slash at the end. It has the key of each empty object, and whether there is an object below it.
type markers map[string]bool

// note looks at the next object of a listing. A marker comes before the objects below it.
func (m markers) note(o Object) {
	for i := 0; len(m) > 0 && i < len(o.Key); i++ {
		if o.Key[i] == '/' {
			if _, empty := m[o.Key[:i]]; empty {
				m[o.Key[:i]] = true
			}
		}
	}
	if o.Size == 0 {
		m[o.Key] = false
	}
}

// has reports whether an object is a marker: it has objects below it, or a name such as day=3 or price=1.5. A name
// such as day=3.csv is that of a file.
func (m markers) has(o Object) bool {
	return o.Size == 0 && m[o.Key] || glob.IsMarker(o.Key, o.Size)
}
