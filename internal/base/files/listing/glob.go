package listing

import (
	"context"
	"maps"
	"path"
	"slices"
	"strings"
	"unicode"

	"fletch/fault"
	"fletch/internal/base/files/glob"
	"fletch/internal/base/files/localfs"
	"fletch/internal/base/files/pathname"
	"fletch/internal/base/files/provider"
)

// listPattern lists a pattern. A directory that exists is no glob, and a glob that ends in a slash, or matches only
// directories, names their files.
func listPattern(ctx context.Context, pattern string, filter *ConsumedFilter, tables *tables) (listing, error) {
	list := func(pattern string) (listing, error) {
		found, err := list(ctx, pattern, filter, tables)
		if err == nil {
			err = found.checkPartSizes(ctx, pattern, tables)
		}
		return found, err
	}
	name := withoutOptions(pattern)
	options := pattern[len(name):]
	if !glob.Is(name) || pathname.Check("input", pattern) != nil || isLiteral(ctx, pattern, name) {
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
	if len(found.files) > 0 && filter.dropped() == before {
		found.below = name + glob.Below + options
	}
	hasFiles := len(found.files) > 0 || filter.dropped() > before
	if hasFiles || len(found.directories) == 0 || err != nil && fault.ClassOf(err) != fault.Permanent {
		return found, err
	}
	found, err = list(name + glob.Below + options)
	found.directories = nil
	// This may be an inbox that is empty today, with a directory to which its consumed files were moved.
	isUnfamiliar := filter != nil && filter.list.Len() > 0 && filter.dropped() == before
	if isUnfamiliar && len(found.files) > 0 && path.Ext(name) == "" {
		return listing{}, fault.Permanentf("input %s matches only directories, in which the job has consumed no file: "+
			"write %[1]s/ to read them, or a pattern that does not match them, such as %[1]s.*", name)
	}
	return found, err
}

// isLiteral reports whether the beginning of a pattern needs no expansion here: it exists, or the provider has its own
// rules. A store is not asked about a star, which would cost most globs a request.
func isLiteral(ctx context.Context, pattern, name string) bool {
	p, _ := provider.For("input", pattern) //nolint:errcheck // the listing reports it
	if file, err := localfs.Path(name); p == (provider.Local{}) && err == nil {
		_, err = localfs.StatCurrent(file)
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
// unless that is empty, or the source reads from it too. l is the listing of the pattern, and files are those of the
// source.
func (l *listing) checkDirectories(ctx context.Context, pattern string, files []File, tables *tables) error {
	name := withoutOptions(pattern)
	for _, dir := range slices.Sorted(maps.Keys(l.directories)) {
		extension := path.Ext(strings.TrimPrefix(path.Base(dir), "."))
		if l.directories[dir] || path.Ext(name) == "" || !strings.ContainsFunc(extension, unicode.IsLetter) {
			continue
		}
		names := func(other string) bool { return withoutOptions(other) == name+"/" || strings.HasPrefix(other, dir) }
		isBelow := func(f File) bool { return strings.HasPrefix(f.Name, dir+"/") }
		if slices.ContainsFunc(tables.in.Patterns, names) || slices.ContainsFunc(files, isBelow) {
			continue
		}
		if skipped, err := list(ctx, dir+"/"+pattern[len(name):], KeepAll(), tables); err != nil || len(skipped.files) > 0 {
			return fault.Permanentf("input %s matches the directory %s too, but would skip its files: "+
				"add the pattern %[1]s/ to read them, as with source.Also, or move the directory away", name, dir)
		}
	}
	return nil
}

// checkNoSwitch refuses a glob of new files that has been reading directories, and would now skip them because it also
// matches a file. It follows the listings of all patterns, so the filter knows the consumed files that these match.
func (l *listing) checkNoSwitch(ctx context.Context, pattern string, filter *ConsumedFilter, tables *tables) error {
	if l.below == "" || len(l.directories) == 0 || filter == nil || int64(filter.Count) == filter.list.Len() {
		return nil // no directory is skipped, or no consumed file is left to be found
	}
	matched := filter.Count
	_, err := list(ctx, l.below, filter, tables)
	if filter.Count == matched {
		return UnlessPermanent(err) // it may be an archive that the job may not read
	}
	return fault.Permanentf("input %s matches directories in which the job has consumed files, but would skip them, because "+
		"it now matches %s too: write %[1]s/ to read only the directories, or move the file away",
		withoutOptions(pattern), l.files[0].Name)
}

func withoutOptions(pattern string) string {
	if provider.SchemeOf(pattern) == "" {
		return pattern
	}
	return StoreOptions.ReplaceAllString(pattern, "")
}
