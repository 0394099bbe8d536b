package glob

import (
	"path"
	"slices"
	"strings"
	"unicode"

	"github.com/bmatcuk/doublestar/v4"

	"fletch/internal/base/plan/where"
)

// ignoredNames are globs for the names of files that tools leave next to data. Names that begin with a dot are ignored,
// too. Names that data may have don't belong here: _users.csv is data.
var ignoredNames = []string{
	// Fletch, Hadoop, Spark and tools based on them.
	"_SUCCESS", "_quarantine.jsonl", "_temporary", "_logs", "_metadata", "_common_metadata", "_committed_*", "_started_*", "_spark_metadata",
	"_delta_log", "_delta_index", "_change_data", "_symlink_format_manifest", "*._COPYING_",
	// Office programs and editors.
	"~$*", "*~", "#*#", "*.*.bak", "*.*.orig",
	// Windows, macOS, file servers and file systems.
	"Thumbs.db", "desktop.ini", "$RECYCLE.BIN", "System Volume Information", "__MACOSX", "@eaDir", "lost+found",
	// Browsers and other programs, while they copy.
	"*.crdownload", "*.filepart", "*.*.tmp",
}

// isIgnored reports whether the name of a file or directory says that it is not data.
func isIgnored(name string) bool {
	return strings.HasPrefix(name, ".") || slices.ContainsFunc(ignoredNames, func(pattern string) bool { return doublestar.MatchUnvalidated(pattern, name) })
}

// Ignores reports whether a file is left out. As in a shell, the last part of the pattern names an ignored name only if
// it begins with the same character.
func (p *Pattern) Ignores(name string) bool { return ignores(p.parts[len(p.parts)-1:], name) }

func ignores(parts []string, name string) bool {
	if !isIgnored(name) {
		return false
	}
	return !slices.ContainsFunc(parts, func(part string) bool { return names(part, name) || namesEnd(part, name) })
}

// IgnoresDir is Ignores for a directory. One such as user=a~ has a value of a column in its name, which may look like anything.
func (p *Pattern) IgnoresDir(name string) bool {
	_, _, isValue := where.Directory(name)
	return ignores(p.parts, name) && (!isValue || strings.HasPrefix(name, "."))
}

// IsMarker reports whether a file stands for a directory. Tools for object stores write such empty objects, and copies to a disk keep them:
// Hadoop's end in _$folder$, others have the directory's name. A name such as p=1 is taken for a directory's unless it has an extension. A
// glob does not name markers, because p=* is meant for the directories.
func IsMarker(name string, size int64) bool {
	if size > 0 {
		return false
	}
	_, value, isValue := where.Directory(path.Base(name))
	return strings.HasSuffix(name, "_$folder$") || isValue && !strings.ContainsFunc(path.Ext(value), unicode.IsLetter)
}

// namesEnd reports whether a part of a pattern names an ignored name by its end, as *.bak does.
func namesEnd(part, name string) bool {
	return slices.ContainsFunc(ignoredNames, func(pattern string) bool {
		end := pattern[strings.LastIndexByte(pattern, '*')+1:]
		return pattern[0] == '*' && strings.HasSuffix(part, end) && strings.HasSuffix(name, end) && doublestar.MatchUnvalidated(part, name)
	})
}

func names(part, name string) bool {
	if choices, end, ok := strings.Cut(part, "}"); ok && part[0] == '{' {
		return slices.ContainsFunc(strings.Split(choices[1:], ","), func(choice string) bool { return names(choice+end, name) })
	}
	return part != "" && !strings.ContainsRune(`*?[{`, rune(part[0])) && doublestar.MatchUnvalidated(part, name)
}
