package released

import (
	"go/ast"
	"go/parser"
	"go/types"
	"maps"
	"path"
	"slices"
	"strings"
	"testing"
)

// TestExamples compiles the release's example jobs with their tests, its Example functions, and the job of fletch init.
func TestExamples(t *testing.T) {
	t.Parallel()
	c := newCompiler(t)
	packages := map[string][]*ast.File{}
	for name, text := range readManual(t).with(".go", ".tmpl") {
		if strings.Contains(text, `"fletch/test/`) {
			continue // a test that starts Fletch's own test servers
		}
		file, err := parser.ParseFile(c.positions, name, text, parser.SkipObjectResolution)
		must(t, err)
		dir := "fletch/" + path.Dir(name)
		packages[dir] = append(packages[dir], file)
	}
	dirs := slices.Sorted(maps.Keys(packages))
	if len(dirs) < 25 {
		t.Fatalf("the manual has only the packages %v", dirs)
	}
	for _, dir := range dirs {
		if strings.Contains(dir, "/internal/") {
			c.own[dir] = compileExample(t, c, dir, packages[dir])
		}
	}
	for _, dir := range dirs {
		if c.own[dir] == nil {
			compileExample(t, c, dir, packages[dir])
		}
	}
}

func compileExample(t *testing.T, c *compiler, dir string, files []*ast.File) *types.Package {
	t.Helper()
	p, errs := c.check("example.org/"+dir, files)
	for _, err := range errs {
		// A test may use the helpers of other tests, which the manual lacks.
		inTest := strings.HasSuffix(c.positions.Position(err.Pos).Filename, "_test.go")
		if !inTest || !excerptError.MatchString(err.Msg) {
			t.Error(err)
		}
	}
	return p
}
