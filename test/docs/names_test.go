package docs

import (
	"go/ast"
	"go/parser"
	"go/token"
	"regexp"
	"strings"
	"testing"
)

var (
	qualified = regexp.MustCompile(`\b(engine|agg|sketch|graph|minhash|httpcall|local|fault|connector|connectortest|postgres|` +
		`[a-z]+io|iceberg|delta|source|sink)\.[A-Z]\w*`)
	notOurs = regexp.MustCompile(`^(bufio|fixedio)\.`) // fixedio is the manual's example of a user's format
)

// TestNamesExist finds the names that a page still uses after they were changed in the API.
func TestNamesExist(t *testing.T) {
	declared := declarations(t)
	for page, text := range files(t, "*.md") {
		for _, name := range qualified.FindAllString(text, -1) {
			if !declared[name] && !notOurs.MatchString(name) {
				t.Errorf("%s uses %s, which does not exist", page, name)
			}
		}
	}
}

// declarations returns the top-level names of the packages that jobs import and of their tests, each as package.Name.
func declarations(t *testing.T) map[string]bool {
	t.Helper()
	declared := map[string]bool{}
	for name, text := range files(t, "engine/*.go", "format/*.go", "connector/*.go", "local/*.go", "fault/*.go", ":!*/internal/*") {
		file, err := parser.ParseFile(token.NewFileSet(), name, text, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		ast.Inspect(file, func(node ast.Node) bool {
			var names []*ast.Ident
			switch node := node.(type) {
			case *ast.FuncDecl:
				if node.Recv == nil {
					names = append(names, node.Name)
				}
			case *ast.TypeSpec:
				names = append(names, node.Name)
			case *ast.ValueSpec:
				names = node.Names
			default:
				return true
			}
			for _, n := range names {
				declared[strings.TrimSuffix(file.Name.Name, "_test")+"."+n.Name] = true
			}
			return false
		})
	}
	return declared
}
