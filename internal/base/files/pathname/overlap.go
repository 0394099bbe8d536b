package pathname

import (
	"path"
	"slices"
	"strings"

	"github.com/bmatcuk/doublestar/v4"

	"fletch/internal/base/files/glob"
	"fletch/internal/base/files/localfs"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/plan"
	"fletch/internal/base/sys/vfs"
)

// Overlap says whether a pattern would list the parts of an output.
type Overlap uint8

// The ways in which a pattern and an output may overlap.
const (
	Apart    Overlap = iota // the pattern would list no part
	Names                   // it names the output itself, or something in it
	Contains                // it names something above the output
)

// Pattern is the pattern of a source, divided as the listing does.
type Pattern struct {
	base    string // an absolute path or a URL, without wildcards and options
	glob    string // relative to base; empty: every file below it
	options string // of a store
}

// ParsePattern returns a pattern. As in the listing, a name that exists on a disk is no glob.
func ParsePattern(text string) Pattern {
	name, options := locate(text)
	if !glob.Is(name) {
		return Pattern{base: name, options: options}
	}
	p := Pattern{options: options}
	p.base, p.glob = doublestar.SplitPattern(name)
	for p.glob != "" && provider.SchemeOf(name) == "" {
		first, rest, _ := strings.Cut(p.glob, "/")
		if _, err := vfs.Lstat(path.Join(p.base, first)); err != nil {
			break
		}
		p.base, p.glob = path.Join(p.base, first), rest
	}
	if strings.HasSuffix(strings.TrimSuffix(text, options), "/") {
		return p.InDirectories()
	}
	return p
}

// InDirectories returns the pattern for the files in the directories that p matches. The listing uses that one if p
// matches no file.
func (p Pattern) InDirectories() Pattern {
	if p.glob != "" {
		p.glob += glob.Below
	}
	return p
}

// Matches reports whether the pattern names a file, by the name that its listing gives to it.
func (p Pattern) Matches(file string) bool {
	name, _ := locate(file)
	return p.lists(p.base, name)
}

// Overlap compares the pattern with an output, which need not exist yet.
func (p Pattern) Overlap(output *plan.Location) Overlap {
	dir, options := locate(output.Path)
	if p.base == "" || dir == "" || areOtherStores(p.options, options) {
		return Apart
	}
	part := p.examplePart(output)
	realBase, realDir := Resolve(p.base), Resolve(dir)
	// The listing follows links, so it may also reach the output under the name that the job gives to it.
	if !p.lists(realBase, realDir+part) && !p.lists(p.base, dir+part) {
		return Apart
	}
	if strings.HasPrefix(realBase+"/", realDir+"/") {
		return Names
	}
	return Contains
}

// examplePart returns the name of a part below its output. If the pattern chooses a partition, the part is in that one.
func (p Pattern) examplePart(output *plan.Location) string {
	elements := strings.Split(p.base+"/"+p.glob, "/")
	var dirs strings.Builder
	for _, column := range output.By {
		dir := column + "=1"
		if i := slices.IndexFunc(elements, func(e string) bool { return strings.HasPrefix(e, column+"=") }); i >= 0 {
			dir = elements[i]
		}
		dirs.WriteString("/" + dir)
	}
	if output.Table {
		return dirs.String() + "/part-00000.parquet"
	}
	return dirs.String() + "/part-00000" + output.Suffix
}

// lists reports whether a listing of the glob that begins in a directory would take a file.
func (p Pattern) lists(base, file string) bool {
	name, isBelow := strings.CutPrefix(file, strings.TrimSuffix(base, "/")+"/")
	named := glob.New(p.glob)
	dirs := strings.Split(path.Dir("/"+name), "/")
	return isBelow && named.Matches(name) && !slices.ContainsFunc(dirs, named.IgnoresDir)
}

// locate returns a name as an absolute path, or as a URL and the options of its store. The name is empty if it is no
// place for files, or is invalid, which the listing or the output reports.
func locate(text string) (name, options string) {
	if text == plan.Stdio || strings.HasPrefix(text, MemScheme) {
		return "", ""
	}
	if scheme := provider.SchemeOf(text); scheme != "" && scheme != "file" {
		if name, options = plan.SplitOptions(text); !strings.Contains(options, "=") { // the question mark is a wildcard
			name, options = text, ""
		}
		return strings.TrimRight(name, "/"), options
	}
	name, err := localfs.Path(text)
	if err == nil {
		name, err = Absolute(name)
	}
	if err != nil {
		return "", ""
	}
	return path.Clean(name), ""
}

// areOtherStores reports whether the options of two URLs prove that equal names in them are different objects.
func areOtherStores(a, b string) bool {
	return slices.ContainsFunc([]string{"account", "endpoint"}, func(key string) bool {
		first, second := option(a, key), option(b, key)
		return first != "" && second != "" && first != second
	})
}

// option returns the value of one of a store's options, or "".
func option(options, key string) string {
	for pair := range strings.SplitSeq(strings.TrimPrefix(options, "?"), "&") {
		if value, ok := strings.CutPrefix(pair, key+"="); ok {
			return value
		}
	}
	return ""
}

// Resolve follows the symbolic links in as much of an absolute path as exists. It does not change a URL.
func Resolve(name string) string {
	if !path.IsAbs(name) || name == "/" {
		return name
	}
	if target, err := localfs.RealPath(name); err == nil {
		return target
	}
	return path.Join(Resolve(path.Dir(name)), path.Base(name))
}
