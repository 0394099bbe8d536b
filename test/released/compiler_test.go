package released

import (
	"bytes"
	"encoding/json"
	"fmt"
	"go/ast"
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// libraries are the packages outside Fletch that the manual's code may use.
var libraries = []string{
	"std", "github.com/apache/arrow/go/v15/arrow/array", "github.com/jackc/pgx/v5/pgxpool", "github.com/google/uuid",
	"go.uber.org/goleak", "golang.org/x/net/html",
}

// compiler type-checks code against today's public packages. Like a user's module, the code can import no others.
type compiler struct {
	positions *token.FileSet
	compiled  types.Importer
	own       map[string]*types.Package // the examples' own libraries, by path
	foreign   map[string]bool           // the names of the packages outside Fletch
}

func newCompiler(t *testing.T) *compiler {
	t.Helper()
	args := slices.Concat([]string{"list", "-export", "-deps", "-json=ImportPath,Export"}, public, libraries)
	list := exec.Command("go", args...)
	list.Stderr = os.Stderr
	out, err := list.Output()
	must(t, err)
	exports, foreign := map[string]string{}, map[string]bool{}
	for d := json.NewDecoder(bytes.NewReader(out)); d.More(); {
		var p struct{ ImportPath, Export string }
		must(t, d.Decode(&p))
		exports[p.ImportPath] = p.Export
		if !strings.HasPrefix(p.ImportPath, "fletch") {
			foreign[path.Base(p.ImportPath)] = true
		}
	}
	open := func(path string) (io.ReadCloser, error) { return os.Open(exports[path]) }
	c := &compiler{positions: token.NewFileSet(), own: map[string]*types.Package{}, foreign: foreign}
	c.compiled = importer.ForCompiler(c.positions, "gc", open)
	return c
}

// Import implements types.Importer.
func (c *compiler) Import(path string) (*types.Package, error) {
	if p := c.own[path]; p != nil {
		return p, nil
	}
	if strings.HasPrefix(path, "fletch/") && !slices.Contains(public, path) {
		return nil, fmt.Errorf("%s is not a public package", path)
	}
	return c.compiled.Import(path)
}

// check returns the package that some files make, and their errors.
func (c *compiler) check(path string, files []*ast.File) (*types.Package, []types.Error) {
	var all []types.Error
	config := types.Config{Importer: c, Error: func(err error) { all = append(all, err.(types.Error)) }}
	p, _ := config.Check(path, c.positions, files, nil) // all has the errors
	return p, all
}

// excerptError matches the errors that correct code has without its surroundings. A name that a package lacks has a
// dot, so it does not match.
var excerptError = regexp.MustCompile(
	`^undefined: \w+$|^declared and not used: |imported (as \w+ )?and not used$| is not used$`)

// publicByName returns the path of each public package by its name.
func publicByName() map[string]string {
	paths := map[string]string{}
	for _, p := range public {
		paths[path.Base(p)] = p
	}
	return paths
}
