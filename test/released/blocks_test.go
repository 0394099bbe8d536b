package released

import (
	"fmt"
	"go/ast"
	"go/parser"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	goBlock         = regexp.MustCompile("(?ms)^```go\n(.*?)^```")
	typeDeclaration = regexp.MustCompile(`(?m)^type (\w+)`)
)

// unstated are the packages besides Fletch's that blocks use without importing them.
var unstated = []string{
	"bufio", "context", "crypto/sha256", "encoding/json", "errors", "fmt", "io", "io/fs", "iter", "net/http", "os",
	"os/exec", "path/filepath", "slices", "strconv", "strings", "testing", "time",
	"github.com/google/uuid", "github.com/jackc/pgx/v5/pgxpool",
}

// TestBlocks compiles the Go blocks in the release's pages. Most are excerpts, so a block sees the names of the blocks
// above it, and may use others that the page never declares.
func TestBlocks(t *testing.T) {
	t.Parallel()
	c := newCompiler(t)
	compiled := 0
	for name, text := range readManual(t).with(".md") {
		if name == "docs/cookbook.md" {
			continue // it quotes examples/cookbook
		}
		p := page{compiler: c}
		for _, match := range goBlock.FindAllStringSubmatchIndex(text, -1) {
			line := 1 + strings.Count(text[:match[2]], "\n")
			place := fmt.Sprintf("/%s, block at line %d", name, line)
			for _, err := range p.compile(place, text[match[2]:match[3]]) {
				t.Error(err)
			}
			compiled++
		}
	}
	if compiled < 50 {
		t.Errorf("the manual has only %d blocks", compiled)
	}
}

// page has the blocks that were compiled so far.
type page struct {
	*compiler
	declarations []*ast.File // the latest first, because the first declaration of a name counts
	statements   []string    // each is in the scope of those before it
}

// compile adds a block, and returns the errors in it.
func (p *page) compile(place, code string) (errs []error) {
	if strings.HasPrefix(code, "Limits:") { // the only block with a field of a literal
		code = "_ = engine.CallOptions[string]{" + code + "}\n"
	}
	code = fmt.Sprintf("//line %s:1\n%s", place, strings.Replace(code, "package main\n", "\n", 1))
	var body string
	if file, err := p.parse(code); err == nil {
		p.declarations = slices.Insert(p.declarations, 0, file)
	} else {
		body = strings.Join(append(slices.Clone(p.statements), code), "{\n") + strings.Repeat("}", len(p.statements))
		if !p.redeclaresType(code) {
			p.statements = append(p.statements, code)
		}
	}
	function, err := p.parse("func _(job *engine.Job) {\n" + body + "}")
	if err != nil {
		return []error{err}
	}
	_, all := p.check("example.org/page", append(slices.Clone(p.declarations), function))
	for _, err := range all {
		inBlock := p.positions.Position(err.Pos).Filename == place
		continues := strings.HasPrefix(err.Msg, "\t") // another error, in an earlier block
		if inBlock && !continues && !excerptError.MatchString(err.Msg) {
			errs = append(errs, err)
		}
	}
	return errs
}

// redeclaresType reports whether statements declare a type that the page has already. They then show an alternative,
// and later blocks go on with the first type.
func (p *page) redeclaresType(code string) bool {
	match := typeDeclaration.FindStringSubmatch(code)
	if match == nil {
		return false
	}
	earlier, _ := p.check("example.org/page", p.declarations) // compile has reported their errors
	return earlier.Scope().Lookup(match[1]) != nil
}

// parse parses declarations, and imports the packages that they use without importing them.
func (p *page) parse(code string) (*ast.File, error) {
	paths := publicByName()
	for _, library := range unstated {
		paths[path.Base(library)] = library
	}
	var imports strings.Builder
	for _, name := range slices.Sorted(maps.Keys(paths)) {
		used := regexp.MustCompile(`\b` + name + `\.[A-Z]`).MatchString(code)
		if used && !strings.Contains(code, `"`+paths[name]+`"`+"\n") {
			fmt.Fprintf(&imports, "import %q\n", paths[name])
		}
	}
	return parser.ParseFile(p.positions, "page.go", "package main\n"+imports.String()+code, parser.SkipObjectResolution)
}
