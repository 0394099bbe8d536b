package storage

import (
	"context"
	"maps"
	"path"
	"slices"
	"strings"
	"unicode"

	"fletch/fault"
	"fletch/storage/internal/glob"
)

// listPattern lists a pattern with a function that knows only globs of files. A directory that exists is no glob, and a
// glob that ends in a slash, or matches only directories, names their files.
func listPattern(
	ctx context.Context, pattern string, filter *consumedFilter, list func(string) (listing, error),
) (listing, error) {
	name := withoutOptions(pattern)
	options := pattern[len(name):]
	if !glob.Is(name) || checkName("input", pattern) != nil || isLiteral(ctx, pattern, name) {
		return list(pattern)
	}
	for i := len(name) - 1; glob.Is(name[:i]); i-- {
		if name[i] == '/' && isLiteral(ctx, pattern, name[:i+1]) {
			name = glob.Escape(name[:i]) + name[i:]
			break
		}
	}
	if dirs, ok := strings.CutSuffix(name, "/"); ok {
		return list(dirs + glob.Below + options)
	}
	before := filter.dropped()
	found, err := list(name + options)
	hasFiles := len(found.files) > 0 || filter.dropped() > before
	if hasFiles || len(found.directories) == 0 || err != nil && fault.ClassOf(err) != fault.Permanent {
		return found, err
	}
	found, err = list(name + glob.Below + options)
	found.directories = nil
	// This may be an inbox that is empty today, with a directory to which its consumed files were moved.
	isUnfamiliar := filter != nil && filter.list.Len() > 0 && filter.dropped() == before
	if isUnfamiliar && len(found.files) > 0 && path.Ext(name) == "" {
		return listing{}, permanentf("input %s matches only directories, in which the job has consumed no file: "+
			"write %[1]s/ to read them, or a pattern that does not match them, such as %[1]s.*", name)
	}
	return found, err
}

// isLiteral reports whether the beginning of a pattern needs no expansion here: it exists, or the provider has its own
// rules. A store is not asked about a star, which would cost most globs a request.
func isLiteral(ctx context.Context, pattern, name string) bool {
	p, _ := providerOf("input", pattern) //nolint:errcheck // the listing reports it
	if file, err := localPath(name); p == (local{}) && err == nil {
		_, err = statCurrent(file)
		return err == nil
	}
	b, browses := p.(browser)
	if !browses || strings.Contains(name, "*") {
		return !browses
	}
	found, _, _ := b.Browse(ctx, pattern, name, "", 1) //nolint:errcheck // likewise
	return len(found) > 0
}

// checkDirectories refuses a glob such as *.txt that matches files and a directory june.txt, as Spark writes them,
// unless the source reads from that directory too. l is the listing of the pattern, and files are those of the source.
func (l *listing) checkDirectories(pattern string, patterns []string, files []file) error {
	name := withoutOptions(pattern)
	for _, dir := range slices.Sorted(maps.Keys(l.directories)) {
		extension := path.Ext(strings.TrimPrefix(path.Base(dir), "."))
		if l.directories[dir] || path.Ext(name) == "" || !strings.ContainsFunc(extension, unicode.IsLetter) {
			continue
		}
		names := func(other string) bool { return withoutOptions(other) == name+"/" || strings.HasPrefix(other, dir) }
		isBelow := func(f file) bool { return strings.HasPrefix(f.Name, dir+"/") }
		if !slices.ContainsFunc(patterns, names) && !slices.ContainsFunc(files, isBelow) {
			return permanentf("input %s matches the directory %s too, but would skip its files: "+
				"add the pattern %[1]s/ to read them, as with source.Also, or move the directory away", name, dir)
		}
	}
	return nil
}

func withoutOptions(pattern string) string {
	if schemeOf(pattern) == "" {
		return pattern
	}
	return storeOptions.ReplaceAllString(pattern, "")
}
