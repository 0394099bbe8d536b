package scaffold

import (
	"context"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"fletch/cmd/fletch/internal/source"
	"fletch/internal/base/text/terminal"
)

// project is what surrounds a module: the modules with which it shares a copy of Fletch.
type project struct {
	// root is the top of the git repository, or else the directory of go.work, or else the module's own. The repository
	// comes first because go.work often spans several, and is not committed.
	root string
	work *workspace // nil if there is none
}

// findProject finds the project of the module in a directory, which must exist.
func findProject(ctx context.Context, tool *source.Tool, dir string) (*project, error) {
	path, err := goEnv(ctx, tool, dir, "GOWORK")
	if err != nil {
		return nil, err
	}
	p := &project{root: dir}
	if filepath.IsAbs(path) {
		if p.work, err = readWorkspace(path); err != nil {
			return nil, err
		}
	}
	if top, ok := findAbove(dir, ".git"); ok && canHoldCopy(top) {
		p.root = top
	} else if p.work != nil && contains(p.work.dir(), dir) && canHoldCopy(p.work.dir()) {
		p.root = p.work.dir()
	}
	return p, nil
}

func goEnv(ctx context.Context, tool *source.Tool, dir, name string) (string, error) {
	out, err := tool.Run(ctx, dir, "env", name)
	return strings.TrimSuffix(string(out), "\n"), err
}

// findAbove returns the nearest directory that has an entry of this name, beginning with dir. It stops below the home
// directory, which may be a repository of configuration files.
func findAbove(dir, name string) (found string, ok bool) {
	for home := filepath.Clean(os.Getenv("HOME")); dir != home && dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if exists(filepath.Join(dir, name)) {
			return dir, true
		}
	}
	return "", false
}

// canHoldCopy reports whether a directory has a copy or can get one. A clone of Fletch gets none, because the jobs that
// people try there are not part of it.
func canHoldCopy(dir string) bool {
	return !hasFletch(dir) && (hasFletch(copyIn(dir)) || !exists(copyIn(dir)))
}

func (p *project) inWorkspace(m *goModule) bool {
	isIt := func(member *goModule) bool { return member.dir == m.dir }
	return p.work != nil && slices.ContainsFunc(p.work.members, isIt)
}

// owns reports whether an origin is a copy that belongs to the project, so that Fletch's sources may be written to it.
func (p *project) owns(o origin) bool {
	holder, ok := holderOf(o.dir)
	switch {
	case !ok:
		return false
	case contains(p.root, holder), p.work != nil && contains(p.work.dir(), holder):
		return true
	}
	// An export of a repository has the copy but no .git. A job that was moved out of one names an unrelated place.
	return contains(holder, p.root) && hasFletch(o.dir)
}

// usersOf returns the modules that take Fletch from a copy, in the order of their directories.
func (p *project) usersOf(copyDir string) []*goModule {
	users := modulesBelow(p.root)
	if holder, _ := holderOf(copyDir); !contains(p.root, holder) {
		users = append(users, modulesBelow(holder)...)
	}
	if p.work != nil {
		users = append(users, p.work.members...)
	}
	// A copy of Fletch's whole tree has modules of its own, such as the benchmarks.
	users = slices.DeleteFunc(users, func(m *goModule) bool {
		return m.origin().dir != copyDir || contains(copyDir, m.dir)
	})
	slices.SortFunc(users, func(a, b *goModule) int { return strings.Compare(a.dir, b.dir) })
	return slices.CompactFunc(users, func(a, b *goModule) bool { return a.dir == b.dir })
}

// modulesBelow returns the modules in a tree. It leaves out what it can't read, which the go tool can't build either.
func modulesBelow(top string) (modules []*goModule) {
	//nolint:errcheck // the function returns no error
	fs.WalkDir(os.DirFS(top), ".", func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
		case d.IsDir() && d.Name() == ".git":
			return fs.SkipDir
		case d.Name() == "go.mod":
			if m, err := readModule(filepath.Join(top, filepath.Dir(name))); err == nil {
				modules = append(modules, m)
			}
		}
		return nil //nolint:nilerr // see above
	})
	return modules
}

const changeAll = "to change the version of all these jobs, run fletch vendor --all in one of them"

// checkSameVersion returns an error if writing this program's sources to a copy would change the version of some
// modules.
func checkSameVersion(copyDir string, modules []*goModule) error {
	var changed []string
	for _, m := range modules {
		version := m.version()
		if hasFletch(copyDir) {
			version = versionIn(copyDir)
		}
		if version != thisVersion {
			changed = append(changed, shown(m.dir)+" ("+version+")")
		}
	}
	if len(changed) == 0 {
		return nil
	}
	return terminal.Usagef("this fletch is %s, but %s is shared with %s: %s",
		thisVersion, shown(copyDir), strings.Join(changed, ", "), changeAll)
}
