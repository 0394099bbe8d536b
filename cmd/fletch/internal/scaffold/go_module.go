package scaffold

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/mod/modfile"

	"fletch/cmd/fletch/internal/source"
	"fletch/internal/base/text/terminal"
)

// fletchPath is the path of Fletch's module.
const fletchPath = "fletch"

// origin is where a module takes Fletch from: a directory, or a version of a hosted module. The zero value means
// nowhere.
type origin struct {
	dir           string
	path, version string
}

// in returns the origin as the right side of a replace directive, in the go.mod of a directory.
func (o origin) in(dir string) string {
	if o.dir == "" {
		return o.path + " " + o.version
	}
	return modfile.AutoQuote(relative(dir, o.dir))
}

// requirement returns the version of Fletch that a module with this origin should require.
func (o origin) requirement() string {
	if o.dir == "" {
		return o.version
	}
	return versionIn(o.dir)
}

// goModule is a module of the user's.
type goModule struct {
	dir  string
	file *modfile.File
}

func readModule(dir string) (*goModule, error) {
	name := filepath.Join(dir, "go.mod")
	text, err := os.ReadFile(name)
	if err != nil {
		return nil, err
	}
	file, err := modfile.Parse(name, text, nil)
	if err != nil {
		return nil, terminal.Usagef("%w", err)
	}
	return &goModule{dir, file}, nil
}

func (m *goModule) path() string {
	if m.file.Module == nil {
		return ""
	}
	return m.file.Module.Mod.Path
}

// version returns the version of Fletch that the module requires, or an empty text.
func (m *goModule) version() string {
	for _, r := range m.file.Require {
		if r.Mod.Path == fletchPath {
			return r.Mod.Version
		}
	}
	return ""
}

func (m *goModule) origin() origin {
	i := slices.IndexFunc(m.file.Replace, replacesFletch)
	if i < 0 {
		return origin{}
	}
	to := m.file.Replace[i].New
	if to.Version != "" {
		return origin{path: to.Path, version: to.Version}
	}
	return origin{dir: resolve(m.dir, to.Path)}
}

func replacesFletch(r *modfile.Replace) bool { return r.Old.Path == fletchPath }

// useCopy makes go.mod take this version of Fletch from a directory.
func (m *goModule) useCopy(dir string) error {
	// Without a version, AddReplace supersedes the directives for all versions.
	err := errors.Join(
		m.file.AddRequire(fletchPath, thisVersion),
		m.file.AddReplace(fletchPath, "", relative(m.dir, dir), ""),
	)
	if err != nil {
		return err
	}
	m.file.Cleanup()
	return os.WriteFile(filepath.Join(m.dir, "go.mod"), modfile.Format(m.file.Syntax), 0o666)
}

// tidy gives the module in a directory the requirements of the Fletch that it uses, which has this version.
func tidy(ctx context.Context, tool *source.Tool, dir, version string) error {
	tool = alone(tool)
	// Without a network, go mod tidy may lack modules that no build needs: those for other systems and for libraries'
	// tests.
	if _, err := tool.Run(ctx, dir, "mod", "tidy"); err != nil && !findsImports(ctx, tool, dir) {
		return err
	}
	m, err := readModule(dir)
	if err != nil || m.version() != "" {
		return err
	}
	// Nothing imports Fletch yet. Without the requirement, the next go mod tidy would make up a version.
	_, err = tool.Run(ctx, dir, "get", fletchPath+"@"+version)
	return err
}

// findsImports reports whether the go tool finds all packages that the module in a directory imports.
func findsImports(ctx context.Context, tool *source.Tool, dir string) bool {
	// Otherwise the go tool also fails if git refuses the repository, as it does in a container of another user.
	_, err := tool.Run(ctx, dir, "list", "-buildvcs=false", "-deps", "-test", "./...")
	return err == nil
}

// alone returns a go tool that may change a module's go.mod, and ignores its workspace and its vendor directory.
func alone(tool *source.Tool) *source.Tool {
	return &source.Tool{Path: tool.Path, Env: []string{"GOWORK=off", "GOFLAGS=-mod=mod"}}
}

// isVendored reports whether the module or the workspace in a directory has a vendor directory of the go tool.
func isVendored(dir string) bool { return exists(filepath.Join(dir, "vendor", "modules.txt")) }
