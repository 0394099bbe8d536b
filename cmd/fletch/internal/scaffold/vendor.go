package scaffold

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"fletch/cmd/fletch/internal/source"
	"fletch/internal/base/text/terminal"
)

// Vendor makes the module of the current directory take Fletch from a copy of this program's sources. It refuses to
// change the version of other modules that share the copy, unless all is set or the copy is this module's own. It
// returns the copy's directory, and a note for each of the other modules.
func Vendor(ctx context.Context, all bool) (dir string, notes []string, err error) {
	tool, err := source.FindTool()
	if err != nil {
		return "", nil, err
	}
	m, err := currentModule(ctx, tool)
	if err != nil {
		return "", nil, err
	}
	p, err := findProject(ctx, tool, m.dir)
	if err != nil {
		return "", nil, err
	}
	copyDir, err := chooseCopy(p, m, all)
	if err != nil {
		return "", nil, err
	}
	others := slices.DeleteFunc(p.usersOf(copyDir), func(other *goModule) bool { return other.dir == m.dir })
	if isOwn := m.origin().dir == copyIn(m.dir); !all && !isOwn {
		if err := checkSameVersion(copyDir, others); err != nil {
			return "", nil, err
		}
	}
	for _, other := range others {
		notes = append(notes, fmt.Sprintf("%s shares the copy, and now has Fletch %s", shown(other.dir), thisVersion))
	}
	return shown(copyDir), notes, p.update(ctx, tool, copyDir, append(others, m))
}

func currentModule(ctx context.Context, tool *source.Tool) (*goModule, error) {
	file, err := goEnv(ctx, alone(tool), "", "GOMOD")
	if err != nil {
		return nil, err
	}
	if file == "" || file == os.DevNull {
		return nil, terminal.Usagef("there is no go.mod here: run the command in the directory of a job, " +
			"or make one with fletch init")
	}
	m, err := readModule(filepath.Dir(file))
	if err == nil && m.path() == fletchPath {
		return nil, terminal.Usagef("this is Fletch's own module, which needs no copy of its sources")
	}
	return m, err
}

// chooseCopy returns the copy for a module: the one that it or its workspace already uses, or else the project's.
func chooseCopy(p *project, m *goModule, all bool) (string, error) {
	if p.owns(m.origin()) {
		return m.origin().dir, nil
	}
	if p.inWorkspace(m) {
		switch from := p.work.origin(m.dir); {
		case p.owns(from):
			return from.dir, nil
		case from != origin{}:
			return "", terminal.Usagef("the other modules of %s take Fletch from elsewhere, "+
				"and Go allows only one place: write this into go.mod: replace fletch => %s",
				shown(p.work.path), from.in(m.dir))
		}
		return copyIn(p.root), nil
	}
	if shared := copyIn(p.root); all || hasFletch(shared) && versionIn(shared) == thisVersion {
		return shared, nil
	}
	// Other jobs keep their version, and scripts expect the first copy inside the module.
	return copyIn(m.dir), nil
}

// update writes a copy, and makes some modules use it. What needs no network comes first. If the rest fails, running
// the command again completes it.
func (p *project) update(ctx context.Context, tool *source.Tool, copyDir string, modules []*goModule) error {
	if err := replaceCopy(copyDir); err != nil {
		return fmt.Errorf("copy fletch's sources: %w", err)
	}
	for _, m := range modules {
		if err := m.useCopy(copyDir); err != nil {
			return err
		}
	}
	var err error
	for _, m := range modules {
		err = errors.Join(err, p.updateRequirements(ctx, tool, m))
	}
	if slices.ContainsFunc(modules, p.inWorkspace) {
		err = errors.Join(err, p.work.refresh(ctx, tool))
	}
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if err != nil {
		return fmt.Errorf("fletch's sources are in %s, but %w\n\nfix that, and run fletch vendor again",
			shown(copyDir), err)
	}
	return nil
}

func (p *project) updateRequirements(ctx context.Context, tool *source.Tool, m *goModule) error {
	// A member of a workspace may import another one without requiring it, which go mod tidy can't resolve.
	err := tidy(ctx, tool, m.dir, thisVersion)
	if err != nil && (!p.inWorkspace(m) || !findsImports(ctx, tool, m.dir)) {
		return fmt.Errorf("go mod tidy failed in %s: %w", m.dir, err)
	}
	if !isVendored(m.dir) || p.work != nil && m.dir == p.work.dir() {
		return nil
	}
	// Otherwise the go tool would refuse to build, or go on using the sources that the vendor directory has.
	if _, err := alone(tool).Run(ctx, m.dir, "mod", "vendor"); err != nil {
		return fmt.Errorf("go mod vendor failed in %s: %w", m.dir, err)
	}
	return nil
}
