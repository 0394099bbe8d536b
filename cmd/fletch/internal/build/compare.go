package build

import (
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/mod/semver"

	"fletch/internal/base/text/terminal"
	"fletch/internal/cluster/plugins"
)

// pinVersions keeps modules at the versions of the ordinary build, unless Fletch requires later ones. It returns
// whether it changed the workspace. There, Fletch is a main module, so the go tool also considers the requirements of
// libraries that the job does not use.
func (b *builder) pinVersions(ordinary listing) bool {
	required, err := b.work.requirements(b.work.engine)
	if err != nil {
		return false // the go tool reports it
	}
	for name, p := range ordinary {
		m := p.Module
		if m.Main || p.inEngine() || semver.Compare(m.Version, required[m.Path]) < 0 {
			continue
		}
		if inPlugin := b.packages[name]; inPlugin == nil || inPlugin.Module.origin() != m.origin() {
			b.work.pinned[m.Path] = m.origin()
		}
	}
	return len(b.work.pinned) > 0
}

// compare reports how the plugin's code differs from that of the ordinary build. Losing the user's own changes is an
// error. Other differences are usually harmless, so they are warnings.
func (b *builder) compare(ordinary listing) error {
	if err := b.compareEngine(ordinary); err != nil {
		return err
	}
	own := ordinary.withoutEngine(b.job.Path)
	var versions, patched, selected []string
	for name, p := range ordinary {
		switch inPlugin := b.packages[name]; {
		case inPlugin == nil: // the package that imports it differs
		case p.inEngine() && b.work.otherEngine: // compareEngine has reported it
		case !p.inEngine() && p.Module.origin() != inPlugin.Module.origin():
			if own[name] != nil { // the libraries of another engine are expected to differ
				versions = append(versions, fmt.Sprint(inPlugin.Module.origin(), " instead of ", p.Module.origin()))
			}
		default:
			patched = append(patched, b.changedFiles(p, inPlugin)...)
			selected = slices.Concat(selected, onlyIn(inPlugin, p, "with "), onlyIn(p, inPlugin, "without "))
		}
	}
	if len(patched) > 0 {
		return terminal.Usagef("a plugin can't be built from a vendor directory, and would lack the changes in:%s\n"+
			"To keep them, build a static program with --static, or change a copy of the module instead and run: "+
			"go mod edit -replace=MODULE=./COPY && go mod vendor\n"+
			"To ignore them, add -mod=readonly to GOFLAGS. If the directory is just out of date, run: go mod vendor",
			indented(patched))
	}
	b.warnAbout(versions, "the plugin's Fletch requires other modules than go build uses")
	b.warnAbout(selected, "the plugin has other files than go build uses, as it is built with cgo and without -race")
	return nil
}

// compareEngine reports if the plugin can't have the sources of Fletch that the ordinary build has.
func (b *builder) compareEngine(ordinary listing) error {
	var changed []string
	for name, p := range ordinary {
		inPlugin := b.packages[name]
		switch {
		case inPlugin == nil || !inPlugin.inEngine():
		case b.work.main && plugins.Shared()[name] == "": // in Fletch's own module, such a package is the job's
		case b.user.overlay.changes(inPlugin.Dir):
			return terminal.Usagef("-overlay can't change Fletch's package %s in a plugin: edit its files instead", name)
		case b.work.otherEngine && os.Getenv(RootEnv) == "" && len(b.changedFiles(p, inPlugin)) > 0:
			changed = append(changed, p.Dir)
		}
	}
	b.warnAbout(changed, "the plugin has this fletch's engine, because go.mod names none that can be used for it; "+
		"go build uses other sources")
	return nil
}

// changedFiles returns the paths in a copy of a package whose contents are not those of the original.
func (b *builder) changedFiles(copied, original *listedPackage) (paths []string) {
	if copied.Dir == original.Dir {
		return nil
	}
	names := slices.Concat(copied.files(), original.files())
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		inCopy, inOriginal := filepath.Join(copied.Dir, name), filepath.Join(original.Dir, name)
		if !sameSource(b.user.overlay.actual(inCopy), b.user.overlay.actual(inOriginal)) {
			paths = append(paths, inCopy)
		}
	}
	return paths
}

// onlyIn names the files of p that another build of it lacks, each after a prefix.
func onlyIn(p, other *listedPackage, prefix string) (lines []string) {
	others := other.files()
	slices.Sort(others)
	for _, name := range p.files() {
		if _, found := slices.BinarySearch(others, name); !found {
			lines = append(lines, prefix+path.Join(p.ImportPath, name))
		}
	}
	return lines
}

// warnAbout adds a warning with a list of differences, unless that is empty.
func (b *builder) warnAbout(differences []string, text string) {
	if len(differences) > 0 {
		b.warnings = append(b.warnings, text+":"+indented(differences))
	}
}

// indented sorts a list, and puts each of its first few distinct items on a new line.
func indented(items []string) string {
	const shown = 10
	slices.Sort(items)
	if items = slices.Compact(items); len(items) > shown {
		items = append(items[:shown], fmt.Sprintf("and %d more", len(items)-shown))
	}
	return "\n\t" + strings.Join(items, "\n\t")
}
