package layers

import (
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

const root = "../.."

// TestImports reads the files itself, because go list leaves out other modules, platforms and build tags.
func TestImports(t *testing.T) {
	files := 0
	err := fs.WalkDir(os.DirFS(root), ".", func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case d.IsDir() && (slices.Contains([]string{"testdata", "vendor", "bin"}, d.Name()) || isHidden(d.Name())):
			return fs.SkipDir
		case !strings.HasSuffix(name, ".go"), strings.HasSuffix(name, "_test.go") && !within(oracle, name):
			return nil
		case name == "local/modules.go": // it is never compiled
			return nil
		}
		f, err := parser.ParseFile(token.NewFileSet(), filepath.Join(root, name), nil, parser.ImportsOnly)
		if err != nil {
			return err
		}
		files++
		for _, spec := range f.Imports {
			if err := check(name, strings.Trim(spec.Path.Value, `"`)); err != nil {
				t.Error(err)
			}
		}
		return nil
	})
	if err != nil || files < 1000 {
		t.Fatalf("checked %d files: %v", files, err)
	}
}

func isHidden(name string) bool { return name != "." && name[0] == '.' }

func TestLayersImportDownwards(t *testing.T) {
	below := []string{"*"}
	for _, l := range layers {
		for name := range strings.FieldsSeq(l.imports) {
			if dir, ok := strings.CutPrefix(name, "/"); ok {
				of, _ := layerOf(strings.TrimSuffix(dir, "$"))
				name = of.name
			}
			if !slices.Contains(below, name) {
				t.Errorf("%s imports %q, which is not a layer below it", l.name, name)
			}
		}
		below = append(below, l.name)
	}
}

// A rule about a path that has been renamed would silently forbid nothing.
func TestRulesNameExistingPaths(t *testing.T) {
	var paths []string
	for _, l := range layers {
		paths = append(paths, strings.Fields(l.dirs)...)
	}
	for _, b := range bans {
		paths = append(paths, strings.Fields(b.files)...)
		for pattern := range strings.FieldsSeq(b.imports) {
			if _, dir, ok := strings.Cut(pattern, "fletch/"); ok {
				paths = append(paths, dir)
			}
		}
	}
	for _, name := range paths {
		if _, err := os.Stat(filepath.Join(root, strings.Trim(name, "-$*"))); err != nil {
			t.Error(err)
		}
	}
}

func TestCheck(t *testing.T) {
	for _, c := range []struct{ file, imported, want string }{
		{"format/newio/read.go", "fletch/internal/base/text/new", ""},
		{"format/iceberg/internal/new/new.go", "github.com/twmb/avro", ""},
		{"shuffle/transfer/new.go", "net/http", ""},
		{"shuffle/new.go", "net/http", "every job links it"},
		{"engine/exec/new.go", "fletch/internal/base/auth/trust", "it links TLS"},
		{"engine/new.go", "fletch/internal/new", "internal/new is in no layer"},
		{"engine/new.go", "fletch/shuffle", "layer engine is not built on layer shuffle"},
		{"engine/exec/new.go", "fletch/engine/internal/operator/join", "not built on layer operators"},
		{"internal/base/sys/new/new.go", "fletch/engine", "base is below the engine"},
		{"master/new.go", "fletch/storage", "not built on layer storage"},
		{"local/new.go", "fletch/internal/cluster/api", "a local job needs no cluster"},
		{"connector/postgres/new.go", "fletch/engine/exec", "not built on layer exec"},
		{"master/lead/new.go", "fletch/master/internal/replica", "decisions are pure"},
		{"master/state/new.go", "fletch/internal/base/plan/planner", "the leader plans"},
		{"format/csvio/new.go", "fletch/format/delta", optional},
	} {
		err := check(c.file, c.imported)
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s imports %s: got %v, want %q", c.file, c.imported, err, c.want)
		}
	}
}
