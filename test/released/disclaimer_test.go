package released

import (
	"go/parser"
	"go/token"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

const disclaimer = "This package is not an API"

// TestDisclaimer checks that each package that programs can import is either public or says in its doc comment that it is not.
func TestDisclaimer(t *testing.T) {
	list := exec.Command("go", "list", "-f", `{{if and .GoFiles (ne .Name "main")}}{{.ImportPath}} {{join .GoFiles " "}}{{end}}`, "./...")
	list.Dir = "../.."
	out, err := list.Output()
	if err != nil || len(out) == 0 {
		t.Fatalf("go list: %v", err)
	}
	for line := range strings.Lines(string(out)) {
		fields := strings.Fields(line)
		path, doc := fields[0], ""
		if slices.Contains(strings.Split(path, "/"), "internal") {
			continue
		}
		for _, name := range fields[1:] {
			name = filepath.Join(list.Dir, strings.TrimPrefix(path, "fletch"), name)
			f, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.PackageClauseOnly|parser.ParseComments)
			if err != nil {
				t.Fatal(err)
			}
			doc += f.Doc.Text()
		}
		if says, isPublic := strings.Contains(doc, disclaimer), slices.Contains(public, path); says == isPublic {
			t.Errorf("%s: public is %t, and its doc comment says %q: %t", path, isPublic, disclaimer, says)
		}
	}
}
