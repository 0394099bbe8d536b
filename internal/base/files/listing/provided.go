package listing

import (
	"context"
	"regexp"
	"slices"
	"strings"

	"github.com/bmatcuk/doublestar/v4"

	"fletch/internal/base/files/fileref"
	"fletch/internal/base/files/glob"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/files/tablecheck"
	"fletch/internal/base/plan/where"
)

// provided lists the files of a provider other than the local one.
func provided(ctx context.Context, p provider.Provider, pattern string, conditions []where.Condition, filter *ConsumedFilter) (out listing, err error) {
	excluded := func(name string) bool {
		_, ok := where.Below(conditions, name)
		return !ok
	}
	out.metadata, out.directories = map[string]bool{}, map[string]bool{}
	base, rest := doublestar.SplitPattern(withoutOptions(pattern))
	named, isGlob := glob.New(rest), glob.Is(withoutOptions(pattern))
	observe := func(name string) {
		if dir, ok := tablecheck.MetadataDir(name); ok {
			out.metadata[dir] = true
		} else if strings.HasSuffix(name, "/"+manifest.Name) {
			out.metadata[name] = true
		}
		below, ok := strings.CutPrefix(name, base+"/")
		if !ok || !isGlob {
			return
		}
		if dir := named.MatchAbove(below); dir != "" && !excluded(base+"/"+dir+"/") {
			out.directories[base+"/"+dir] = out.directories[base+"/"+dir] || named.Matches(below)
		}
	}
	options := "" // what the versions begin with
	fileOf := func(o provider.Object) *File {
		return &File{Info: o.Info, Version: o.Version, content: strings.TrimPrefix(o.Version, options), whole: o.Whole}
	}
	var found []provider.Object
	var left []string
	switch p := p.(type) {
	case browser:
		if _, options, err = p.Resolve(pattern); err != nil {
			return out, err
		}
		options = fileref.Stamp(options, "")
		var drop func(provider.Object) bool
		if filter != nil {
			drop = func(o provider.Object) bool { return !excluded(o.Name) && filter.drops(fileOf(o)) }
		}
		found, left, err = p.FindObserved(ctx, pattern, excluded, observe, drop)
	case provider.Versioned:
		found, left, err = p.Find(ctx, pattern, excluded)
	default:
		found, left, err = findPlain(ctx, p, pattern, excluded)
	}
	for _, name := range left {
		observe(name)
		out.leaveOut(name)
	}
	for _, f := range found {
		observe(f.Name)
		switch {
		case excluded(f.Name):
		case glob.IsMarker(f.Name, f.Size) && (len(found) > 1 || !strings.HasPrefix(pattern, f.Name)):
			out.leaveOut(f.Name)
		case !filter.drops(fileOf(f)):
			out.files = append(out.files, *fileOf(f))
		}
	}
	return out, err
}

// findPlain is Versioned.Find for a provider that only lists, and may not know which names are left out.
func findPlain(ctx context.Context, p provider.Provider, pattern string, skip func(name string) bool) (found []provider.Object, left []string, err error) {
	listed, err := p.List(ctx, pattern)
	base, rest := pattern, ""
	if glob.Is(pattern) {
		base, rest = doublestar.SplitPattern(pattern)
	}
	named := glob.New(rest)
	for _, f := range listed {
		below := strings.Split(strings.TrimPrefix(strings.TrimPrefix(f.Name, base), "/"), "/")
		last := len(below) - 1
		switch {
		case skip(f.Name):
		case f.Name != pattern && (slices.ContainsFunc(below[:last], named.IgnoresDir) || named.Ignores(below[last])):
			left = append(left, f.Name)
		default:
			found = append(found, provider.Object{Info: f})
		}
	}
	return found, left, err
}

// BucketOf returns the scheme and the host of a URL, such as s3://bucket.
func BucketOf(url string) string {
	parts := strings.SplitN(url, "/", 4)
	return strings.Join(parts[:min(len(parts), 3)], "/")
}

// StoreOptions matches the options at the end of a pattern. Any other question mark is a wildcard.
var StoreOptions = regexp.MustCompile(`\?[a-z_-]+=[^?]*$`)
