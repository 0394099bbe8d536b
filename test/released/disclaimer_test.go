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

// public are the packages that the compatibility promise covers.
var public = []string{
	"fletch/client", "fletch/fault", "fletch/local", "fletch/report",
	"fletch/engine", "fletch/engine/batch", "fletch/engine/coro", "fletch/engine/plan",
	"fletch/format/arrowio", "fletch/format/csvio", "fletch/format/jsonio", "fletch/format/parquetio", "fletch/format/sink", "fletch/format/textio",
	"fletch/engine/agg", "fletch/engine/agg/sketch", "fletch/engine/graph", "fletch/engine/httpcall", "fletch/engine/minhash", "fletch/engine/protobuf",
	"fletch/format/protoio",
	"fletch/format/fileio", "fletch/format/warcio", "fletch/format/source", "fletch/format/delta", "fletch/format/iceberg",
	"fletch/connector", "fletch/connector/connectortest", "fletch/connector/postgres",
	"fletch/storage", "fletch/storage/az", "fletch/storage/gs", "fletch/storage/https", "fletch/storage/s3",
}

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
