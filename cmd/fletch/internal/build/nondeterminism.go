package build

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"fletch/cmd/fletch/internal/source"
)

// advice maps each function whose result may differ between workers to what a job should do instead.
var advice = map[string]string{
	"os.Getenv":    "pass the variable with fletch submit --env or --secret-env",
	"os.LookupEnv": "pass the variable with fletch submit --env or --secret-env",
	"os.Environ":   "pass the variables with fletch submit --env or --secret-env",
	"os.Hostname":  "pass the name as an argument of the job",
	"os.Getwd":     "pass the directory as an argument of the job",
	"os.Open":      "ship the file with fletch submit --file, or read it as a source",
	"os.ReadFile":  "ship the file with fletch submit --file, or read it as a source",
	"os.Stdin":     "write the data to a file and read that as a source",
	"time.Now":     "use job.Submitted(), which is the same everywhere",
	"rand":         "pass a seed as an argument of the job, or derive the number from the record, such as from its hash",
}

// harmlessUnlessCaptured are the functions that get a warning only if their result reaches code that runs for each record. The time may be used only
// for logging, and a variable may name a path, for which the submitted value counts.
var harmlessUnlessCaptured = map[string]bool{"os.Getenv": true, "os.LookupEnv": true, "os.Environ": true, "os.Hostname": true, "os.Getwd": true, "time.Now": true}

// warnNondeterminism prints a warning for each place where a job's package depends on its environment while it declares the
// job. Each worker runs this code again in another environment, and functions of the job may capture the results. Code
// that runs for each record is not checked.
func warnNondeterminism(p *source.Package, config Config) {
	dir := p.Dir
	if p.WorkDir != "" {
		dir = p.Name
	}
	c := checker{functions: map[string]function{}, captured: map[string]bool{}, global: map[string]bool{}, config: config}
	var packageLevel []function
	for _, name := range p.Files {
		file, err := parser.ParseFile(&c.positions, filepath.Join(dir, name), nil, 0)
		if err != nil {
			continue // the compiler has accepted the file, so it has changed since then
		}
		imports := importsOf(file)
		c.capture(file)
		for _, d := range file.Decls {
			switch d := d.(type) {
			case *ast.GenDecl:
				packageLevel = append(packageLevel, function{d, imports})
			case *ast.FuncDecl:
				switch {
				case d.Name.Name == "init":
					packageLevel = append(packageLevel, function{d, imports})
				case d.Recv == nil:
					c.functions[d.Name.Name] = function{d, imports}
				}
			}
		}
	}
	for _, f := range packageLevel {
		c.inspect(f)
	}
	c.call("Job")
}

// importsOf returns the paths of a file's imports by their local names.
func importsOf(file *ast.File) map[string]string {
	imports := map[string]string{}
	for _, spec := range file.Imports {
		importPath, _ := strconv.Unquote(spec.Path.Value) //nolint:errcheck // the parser has checked it
		name := path.Base(strings.TrimSuffix(importPath, "/v2"))
		if spec.Name != nil {
			name = spec.Name.Name
		}
		imports[name] = importPath
	}
	return imports
}

// function is a declaration whose code runs on each worker.
type function struct {
	code    ast.Node
	imports map[string]string
}

// checker examines the code that declares a job.
type checker struct {
	positions token.FileSet
	functions map[string]function // the package's functions that were not examined yet
	captured  map[string]bool     // the names that function literals use
	global    map[string]bool     // the names that are used by functions that may run for each record, for variables of the package
	config    Config
}

// call examines a function of the package when it is called for the first time.
func (c *checker) call(name string) {
	if f, ok := c.functions[name]; ok {
		delete(c.functions, name)
		c.inspect(f)
	}
}

// capture records the names that are used by functions that may run for each record.
func (c *checker) capture(file *ast.File) {
	ast.Inspect(file, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.FuncLit:
			maps.Copy(c.captured, namesIn(n.Body))
			maps.Copy(c.global, namesIn(n.Body))
		case *ast.FuncDecl:
			if name := n.Name.Name; name != "Job" && name != "main" && name != "init" && n.Body != nil {
				maps.Copy(c.global, namesIn(n.Body))
			}
		}
		return true
	})
}

// namesIn returns the names used in some code.
func namesIn(code ast.Node) map[string]bool {
	names := map[string]bool{}
	ast.Inspect(code, func(n ast.Node) bool {
		if name, ok := n.(*ast.Ident); ok {
			names[name.Name] = true
		}
		return true
	})
	return names
}

// reaches reports whether a function that runs for each record may use the result of a call: through the variable that
// it is assigned to, through a variable computed from that one, or through the result of the enclosing function.
func (c *checker) reaches(call, code ast.Node) bool {
	tainted, returned := map[string]bool{}, false
	uses := func(e ast.Node) bool {
		return e.Pos() <= call.Pos() && call.End() <= e.End() || intersects(namesIn(e), tainted)
	}
	for before := -1; before < len(tainted); {
		before = len(tainted)
		ast.Inspect(code, func(n ast.Node) bool {
			var to, from []ast.Expr
			switch n := n.(type) {
			case *ast.FuncLit:
				return false
			case *ast.ReturnStmt:
				returned = returned || uses(n)
			case *ast.AssignStmt:
				to, from = n.Lhs, n.Rhs
			case *ast.ValueSpec:
				for _, e := range n.Names {
					to = append(to, e)
				}
				from = n.Values
			}
			for _, e := range from {
				if uses(e) {
					for _, name := range to {
						maps.Copy(tainted, namesIn(name))
					}
				}
			}
			return true
		})
	}
	delete(tainted, "_")
	delete(tainted, "err")
	function, ok := code.(*ast.FuncDecl)
	switch {
	case !ok || function.Name.Name == "init":
		return intersects(tainted, c.global)
	case function.Name.Name == "Job":
		returned = false // the result is the job
	}
	return returned || intersects(tainted, c.captured)
}

func intersects(a, b map[string]bool) bool {
	for name := range a {
		if b[name] {
			return true
		}
	}
	return false
}

func (c *checker) inspect(f function) {
	ast.Inspect(f.code, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.FuncLit:
			return false
		case *ast.SelectorExpr:
			if f.name(n) == "os.Stdin" {
				c.warn(n, "os.Stdin", advice["os.Stdin"])
			}
		case *ast.CallExpr:
			called := n.Fun
			if instance, ok := called.(*ast.IndexExpr); ok { // of a generic function
				called = instance.X
			}
			switch called := called.(type) {
			case *ast.Ident:
				c.call(called.Name)
			case *ast.SelectorExpr:
				name := f.name(called)
				if fix, ok := advice[name]; ok {
					if !c.isGiven(name, n) && (!harmlessUnlessCaptured[name] || c.reaches(n, f.code)) {
						c.warn(n, name, fix)
					}
				} else if strings.HasPrefix(name, "rand.") && !strings.HasPrefix(name, "rand.New") { // New takes a seed
					c.warn(n, name, advice["rand"])
				}
			}
		}
		return true
	})
}

// isGiven reports whether the user has followed the advice for a call. A missing file fails the job, but a missing variable is just empty, so its
// name is compared if it is known.
func (c *checker) isGiven(name string, call *ast.CallExpr) bool {
	switch name {
	case "os.Open", "os.ReadFile":
		return c.config.HasFiles
	case "os.Getenv", "os.LookupEnv":
		if literal, ok := call.Args[0].(*ast.BasicLit); ok {
			return slices.Contains(c.config.Variables, strings.Trim(literal.Value, "\"`"))
		}
		return len(c.config.Variables) > 0
	}
	return false
}

// name returns the function or variable that an expression selects from a relevant package, as package.Name. It is
// empty for other expressions.
func (f function) name(selector *ast.SelectorExpr) string {
	x, ok := selector.X.(*ast.Ident)
	if !ok || x.Obj != nil { // a variable, which may have the name of a package
		return ""
	}
	switch importPath := f.imports[x.Name]; importPath {
	case "os", "time":
		return importPath + "." + selector.Sel.Name
	case "math/rand", "math/rand/v2", "crypto/rand":
		return "rand." + selector.Sel.Name
	}
	return ""
}

func (c *checker) warn(at ast.Node, name, fix string) {
	where := c.positions.Position(at.Pos())
	fmt.Fprintf(c.config.Log, "warning: %s:%d: each worker runs this again, and there %s may return another value: %s\n", where.Filename, where.Line, name, fix)
}
