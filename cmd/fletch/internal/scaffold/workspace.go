package scaffold

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/mod/modfile"

	"fletch/cmd/fletch/internal/source"
	"fletch/internal/base/text/terminal"
)

// workspace is a go.work file and its modules.
type workspace struct {
	path      string
	goVersion string
	members   []*goModule
	// overrides says that go.work itself replaces Fletch. Otherwise the go tool wants all members to take it from one
	// place.
	overrides bool
}

func readWorkspace(path string) (*workspace, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	file, err := modfile.ParseWork(path, text, nil)
	if err != nil {
		return nil, terminal.Usagef("%w", err)
	}
	w := &workspace{path: path, overrides: slices.ContainsFunc(file.Replace, replacesFletch)}
	if file.Go != nil {
		w.goVersion = file.Go.Version
	}
	for _, use := range file.Use {
		m, err := readModule(resolve(w.dir(), use.Path))
		if errors.Is(err, os.ErrNotExist) {
			continue // it may be the job that is about to be made again
		}
		if err != nil {
			return nil, err
		}
		w.members = append(w.members, m)
	}
	return w, nil
}

func (w *workspace) dir() string { return filepath.Dir(w.path) }

// origin returns the origin that the module in a directory must have, because other members have it.
func (w *workspace) origin(dir string) origin {
	for _, m := range w.members {
		if o := m.origin(); !w.overrides && m.dir != dir && o != (origin{}) {
			return o
		}
	}
	return origin{}
}

// requirement returns the version of Fletch that a new member should require, if it has this origin. That is the one
// which the others require. If two differ, the go tool loads every module that Fletch knows.
func (w *workspace) requirement(from origin) string {
	for _, m := range w.members {
		if m.origin() == from && m.version() != "" {
			return m.version()
		}
	}
	return from.requirement()
}

// checkName checks that no member has the path of a new module.
func (w *workspace) checkName(name string) error {
	for _, m := range w.members {
		if m.path() == name {
			return terminal.Usagef("%s already has a module %q, in %s: choose another name with --module",
				shown(w.path), name, shown(m.dir))
		}
	}
	return nil
}

// add makes the module in a directory a member, and returns what the user should know about that.
func (w *workspace) add(ctx context.Context, tool *source.Tool, dir string) (note string, err error) {
	member := relative(w.dir(), dir)
	if isVendored(w.dir()) { // no member would build until go work vendor has run, and that drops the user's patches
		return fmt.Sprintf("%s is vendored, so it does not list the job yet: in the directory of go.work, run go work use %s && go work vendor",
			shown(w.path), member), nil
	}
	if _, err := tool.Run(ctx, w.dir(), "work", "use", member); err != nil {
		return "", fmt.Errorf("add the module to %s: %w", shown(w.path), err)
	}
	note = shown(w.path) + " now lists the job"
	if now, err := readWorkspace(w.path); err == nil && now.goVersion != w.goVersion {
		note += ", and needs Go " + now.goVersion
	}
	return note, nil
}

// refresh brings the workspace up to date after its members have changed. They may now need a later version of Go,
// and none builds while the vendor directory is out of date.
func (w *workspace) refresh(ctx context.Context, tool *source.Tool) error {
	if _, err := tool.Run(ctx, w.dir(), "work", "use"); err != nil {
		return fmt.Errorf("go work use failed in %s: %w", w.dir(), err)
	}
	if !isVendored(w.dir()) {
		return nil
	}
	if _, err := tool.Run(ctx, w.dir(), "work", "vendor"); err != nil {
		return fmt.Errorf("go work vendor failed in %s: %w", w.dir(), err)
	}
	return nil
}
