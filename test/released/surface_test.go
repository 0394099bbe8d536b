package released

import (
	"bytes"
	"encoding/json"
	"fmt"
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"regexp"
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
	"fletch/format/fileio", "fletch/format/warcio", "fletch/format/source", "fletch/format/delta", "fletch/format/iceberg",
	"fletch/connector", "fletch/connector/connectortest", "fletch/connector/postgres",
	"fletch/storage", "fletch/storage/az", "fletch/storage/gs", "fletch/storage/https", "fletch/storage/s3",
}

// TestSurface checks that all that the public packages have exported in a release is still there, with the same types. The commit that
// is released records its new names: run the test with -add.
func TestSurface(t *testing.T) {
	const file = "testdata/surface.txt"
	s := &surface{packages: load(t), released: lines(t, file), seen: map[types.Object]bool{}}
	for _, path := range public {
		scope := s.packages[path].Scope()
		for _, name := range scope.Names() {
			s.object(scope.Lookup(name))
		}
	}
	slices.Sort(s.lines)
	have := slices.Compact(s.lines)

	for _, want := range s.released {
		if !slices.Contains(have, want) {
			t.Errorf("released programs may use what is gone or has changed: %s", want)
		}
	}
	if *add && !t.Failed() {
		writeLines(t, file, have)
	}
}

// TestPlanHasItsReleasedNames checks that engine/plan declares each released name itself, and no other.
func TestPlanHasItsReleasedNames(t *testing.T) {
	want := lines(t, "testdata/plan_names.txt")
	have := slices.DeleteFunc(load(t)["fletch/engine/plan"].Scope().Names(), func(name string) bool { return !token.IsExported(name) })
	if !slices.Equal(have, want) {
		t.Errorf("engine/plan declares\n%v\nand has released\n%v", have, want)
	}
}

// load returns the public packages, and those that they import, by path.
func load(t *testing.T) map[string]*types.Package {
	t.Helper()
	list := exec.Command("go", append([]string{"list", "-export", "-deps", "-json=ImportPath,Export"}, public...)...)
	list.Dir = "../.."
	out, err := list.Output()
	if err != nil {
		t.Fatalf("go list: %v", err)
	}
	files := map[string]string{}
	for d := json.NewDecoder(bytes.NewReader(out)); ; {
		var p struct{ ImportPath, Export string }
		if err := d.Decode(&p); err == io.EOF {
			break
		} else if err != nil {
			t.Fatal(err)
		}
		files[p.ImportPath] = p.Export
	}
	imports := importer.ForCompiler(token.NewFileSet(), "gc", func(path string) (io.ReadCloser, error) { return os.Open(files[path]) })
	packages := map[string]*types.Package{}
	for _, path := range public {
		p, err := imports.Import(path)
		if err != nil {
			t.Fatal(err)
		}
		packages[path] = p
	}
	return packages
}

// surface lists exported names with their types, a line each.
type surface struct {
	packages map[string]*types.Package
	released []string // the recorded lines
	seen     map[types.Object]bool
	lines    []string
}

func (s *surface) add(format string, args ...any) {
	s.lines = append(s.lines, fmt.Sprintf(format, args...))
}

// member adds the line of a field or a method, and the types that it names. Of the types behind engine/plan, only the
// members of version 1.9 are an API, so later ones are never recorded.
func (s *surface) member(o types.Object, line string) {
	if isPlan(o.Pkg()) && !slices.Contains(s.released, line) {
		return
	}
	s.add("%s", line)
	s.follow(o.Type())
}

// object adds a name of a package, and the types of Fletch that its own type names.
func (s *surface) object(o types.Object) {
	if !o.Exported() || s.seen[o] || slices.Contains(notAPI[o.Pkg().Path()], o.Name()) {
		return
	}
	s.seen[o] = true
	name, isType := o.(*types.TypeName)
	if !isType {
		s.add("%s", declaration(o))
		s.follow(o.Type())
		return
	}
	if name.IsAlias() && name.Pkg().Path() == "fletch/engine/plan" { // the types were released there
		s.follow(name.Type())
		return
	}
	if name.IsAlias() {
		s.add("%s", declaration(o))
		s.follow(types.Unalias(o.Type()))
		return
	}
	s.declared(name)
}

// declared adds a type with its fields and methods, and the constants of the type.
func (s *surface) declared(name *types.TypeName) {
	named := name.Type().(*types.Named)
	id := qualify(name.Pkg()) + "." + name.Name()
	switch u := named.Underlying().(type) {
	case *types.Struct:
		s.add("type %s%s struct", id, parameters(named))
		if types.Comparable(named) && !unstable[id] { // programs may use it with == and as a key
			s.add("comparable %s", id)
		}
		for f := range u.Fields() {
			if f.Exported() && !unstable[id] {
				s.member(f, fmt.Sprintf("field %s.%s %s", id, f.Name(), types.TypeString(f.Type(), qualify)))
			}
		}
	default: // of an interface the line has all methods: one more breaks those who implement it
		s.add("type %s%s %s", id, parameters(named), types.TypeString(u, qualify))
		s.follow(u)
	}
	for m := range named.Methods() {
		if m.Exported() && !unstable[id+"."+m.Name()] {
			s.member(m, declaration(m))
		}
	}
	if isPlan(name.Pkg()) {
		return // programs can name only the constants that engine/plan declares itself
	}
	for _, other := range name.Pkg().Scope().Names() {
		if c, ok := name.Pkg().Scope().Lookup(other).(*types.Const); ok && types.Identical(c.Type(), named) {
			s.object(c)
		}
	}
}

// unstable are methods, and structs with fields, for Fletch's own packages, whose types programs have no use for.
var unstable = map[string]bool{
	"engine.Job.Program": true, "engine/internal/fold.Column": true,
	"engine/batch.KeyField.Leaves": true, "engine/batch.RowKeyer.Compact": true,
	"engine/batch.RowCodec.ColumnAt": true, "engine/batch.RowCodec.Renamed": true, "engine/batch.RowCodec.ZeroesNulls": true,
	"engine.Job.UsesTime": true, "engine/batch.RowKeyer.PartBytes": true, "engine/batch.RowKeyer.PutParts": true,
}

// notAPI lists, by package, the functions and types whose doc comments say that they are not an API. A release does not record them.
var notAPI = map[string][]string{
	"fletch/storage": {
		"BeginCommit", "Browse", "CheckLastLine", "CheckNothingLost", "CheckRemoval", "CopiedPart", "CopiesInPlace",
		"IgnoresConditions", "InputListing", "LatestPart", "Leased", "ListInputs", "ManifestOutput", "NoMoreReadable", "OpenLatestPart", "OpenLedger",
		"ReadQuarantine", "RegisterManifestOutputs", "Reservations", "Resolve", "ResolveTable", "Revoke", "Roots",
		"Scope", "SeesStaged", "TableFormat", "TakeOver",
	},
}

// follow adds the types of Fletch that a type names.
func (s *surface) follow(t types.Type) {
	switch t := t.(type) {
	case *types.Named:
		for arg := range t.TypeArgs().Types() {
			s.follow(arg)
		}
		if o := t.Origin().Obj(); o.Pkg() != nil && strings.HasPrefix(o.Pkg().Path(), "fletch/") {
			s.object(o)
		}
	case *types.Alias:
		s.follow(types.Unalias(t))
	case *types.Signature:
		s.follow(t.Params())
		s.follow(t.Results())
	case *types.Tuple:
		for v := range t.Variables() {
			s.follow(v.Type())
		}
	case *types.Interface:
		for m := range t.Methods() {
			s.follow(m.Type())
		}
	case *types.Map:
		s.follow(t.Key())
		s.follow(t.Elem())
	case interface{ Elem() types.Type }: // pointers, slices, arrays, channels
		s.follow(t.Elem())
	}
}

// The compiler names the results of a function that ranges over an iterator #rv1, #rv2 and so on.
var onlyResult, resultName = regexp.MustCompile(`\(#rv1 ([^#]+)\)$`), regexp.MustCompile(`#rv\d+ `)

// declaration returns the line of an object, which must not depend on a function's body.
func declaration(o types.Object) string {
	line := onlyResult.ReplaceAllString(types.ObjectString(o, qualify), "$1")
	return resultName.ReplaceAllString(line, "")
}

// parameters returns a type's list of type parameters.
func parameters(t *types.Named) string {
	if t.TypeParams().Len() == 0 {
		return ""
	}
	var all []string
	for p := range t.TypeParams().TypeParams() {
		all = append(all, p.Obj().Name()+" "+types.TypeString(p.Constraint(), qualify))
	}
	return "[" + strings.Join(all, ", ") + "]"
}

// qualify names a package by its path within Fletch. Those for whose types engine/plan has aliases have its name: see TestPlanHasItsReleasedNames.
func qualify(p *types.Package) string {
	if isPlan(p) {
		return "engine/plan"
	}
	return strings.TrimPrefix(p.Path(), "fletch/")
}

// isPlan reports whether engine/plan has aliases for types of a package.
func isPlan(p *types.Package) bool {
	return p.Path() == "fletch/internal/plan" || p.Path() == "fletch/internal/plan/planner"
}
