package main

import (
	"bytes"
	"cmp"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
)

// The reference takes the metrics from the source code and not from a running process, because /metrics omits a metric
// with labels until it has a value. Every metric is declared by a call of prometheus.NewDesc or by a literal of one of
// the types prometheus.*Opts. A declaration that this file can't evaluate fails the test, so none is left out.

// metric is a row of the reference.
type metric struct {
	name, kind, process, help string
	labels                    []string
}

// exporters maps a top-level directory to the processes that export the metrics declared in it.
var exporters = map[string]string{"master": "master", "worker": "worker"}

func writeMetrics(t *testing.T, page *strings.Builder) {
	page.WriteString("\n## Metrics\n\nMasters and workers serve these at `/metrics`, [with a token or on a separate address](../guide/security.md#metrics),\nalong with the standard `go_*`, `process_*` and `promhttp_*` " +
		"metrics. A metric with labels may\nbe absent until it has a value. [Operate](../guide/operate.md#monitor-it) explains how to collect them.\n\n")
	writeHeader(page, "name", "type", "labels", "process", "meaning")
	for _, m := range declaredMetrics(t) {
		writeRow(page, code(m.name), m.kind, strings.Join(m.labels, ", "), m.process, m.help)
	}
}

// declaredMetrics returns the metrics of all product code, sorted by name.
func declaredMetrics(t *testing.T) (metrics []metric) {
	root := os.DirFS(repository)
	err := fs.WalkDir(root, ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && name != ".":
			if isModule(root, name) || name == "test" || strings.HasPrefix(entry.Name(), ".") {
				return fs.SkipDir
			}
			return nil
		case path.Ext(name) != ".go" || strings.HasSuffix(name, "_test.go"):
			return nil
		}
		text, err := fs.ReadFile(root, name)
		if err == nil && bytes.Contains(text, []byte(`"github.com/prometheus/client_golang/prometheus"`)) {
			metrics = append(metrics, metricsOf(t, name, text)...)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	slices.SortFunc(metrics, func(a, b metric) int { return cmp.Compare(a.name, b.name) })
	return metrics
}

// isModule reports whether dir is a separate module, such as a job from fletch init with its copy of the sources.
func isModule(root fs.FS, dir string) bool {
	_, err := fs.Stat(root, dir+"/go.mod")
	return err == nil
}

// metricsFile is a source file that imports package prometheus.
type metricsFile struct {
	t         *testing.T
	positions *token.FileSet
	syntax    *ast.File
}

// bindings maps the parameters of a function to the arguments of one call.
type bindings map[string]ast.Expr

// valueType finds the type of the metrics that a custom collector describes with NewDesc.
var valueType = regexp.MustCompile(`prometheus\.(Counter|Gauge|Untyped)Value`)

func metricsOf(t *testing.T, name string, text []byte) (metrics []metric) {
	f := metricsFile{t: t, positions: token.NewFileSet()}
	var err error
	if f.syntax, err = parser.ParseFile(f.positions, name, text, parser.SkipObjectResolution); err != nil {
		t.Fatal(err)
	}
	ast.PreorderStack(f.syntax, nil, func(n ast.Node, parents []ast.Node) bool {
		switch n := n.(type) {
		case *ast.ImportSpec:
			f.require(n, n.Name == nil || !strings.HasSuffix(n.Path.Value, `/prometheus"`), "import the package under its name")
		case *ast.CallExpr:
			if prometheusName(n.Fun) == "NewDesc" {
				kinds := slices.Compact(valueType.FindAllString(string(text), -1))
				f.require(n, len(kinds) == 1, "use one value type in a file that calls NewDesc")
				kind := strings.ToLower(valueType.FindStringSubmatch(kinds[0])[1])
				metrics = append(metrics, metric{name: f.text(n.Args[0], nil), help: f.text(n.Args[1], nil), labels: f.labels(n.Args[2]), kind: kind})
			}
		case *ast.SelectorExpr:
			if kind, ok := strings.CutSuffix(prometheusName(n), "Opts"); ok {
				metrics = append(metrics, f.fromOpts(n, strings.ToLower(kind), parents)...)
			}
		}
		return true
	})
	top, _, _ := strings.Cut(name, "/")
	for i := range metrics {
		f.require(f.syntax, exporters[top] != "", "add the directory to exporters")
		metrics[i].process = exporters[top]
	}
	return metrics
}

// fromOpts returns the metrics of a call like prometheus.NewCounterVec(prometheus.CounterOpts{...}, labels), given the
// literal's type. If the call is in a helper that takes the name as a parameter, each call of the helper is a metric.
func (f metricsFile) fromOpts(opts ast.Expr, kind string, parents []ast.Node) (metrics []metric) {
	literal, isLiteral := parents[len(parents)-1].(*ast.CompositeLit)
	call, isArgument := parents[len(parents)-2].(*ast.CallExpr)
	f.require(opts, isLiteral && isArgument, "pass the options to the constructor as a literal")
	fields := map[string]ast.Expr{}
	for _, element := range literal.Elts {
		pair := element.(*ast.KeyValueExpr)
		fields[pair.Key.(*ast.Ident).Name] = pair.Value
	}
	var labels []string
	if strings.HasSuffix(prometheusName(call.Fun), "Vec") {
		labels = f.labels(call.Args[1])
	}
	calls := []bindings{nil}
	if _, isParameter := fields["Name"].(*ast.Ident); isParameter {
		calls = f.helperCalls(parents)
		f.require(opts, len(calls) > 0, "give the name as a string literal, here or to a function literal that is assigned to a variable")
	}
	for _, b := range calls {
		name := prometheus.BuildFQName(f.text(fields["Namespace"], b), f.text(fields["Subsystem"], b), f.text(fields["Name"], b))
		metrics = append(metrics, metric{name: name, kind: kind, help: f.text(fields["Help"], b), labels: labels})
	}
	return metrics
}

// helperCalls returns the arguments of each call of the helper among parents: a function literal that is assigned to a
// variable.
func (f metricsFile) helperCalls(parents []ast.Node) (calls []bindings) {
	for _, parent := range parents {
		assign, ok := parent.(*ast.AssignStmt)
		if !ok {
			continue
		}
		helper, ok := assign.Rhs[0].(*ast.FuncLit)
		if !ok {
			continue
		}
		for n := range ast.Preorder(f.syntax) {
			if call, ok := n.(*ast.CallExpr); ok && identName(call.Fun) == identName(assign.Lhs[0]) {
				b := bindings{}
				for _, field := range helper.Type.Params.List {
					for _, parameter := range field.Names {
						b[parameter.Name] = call.Args[len(b)]
					}
				}
				calls = append(calls, b)
			}
		}
	}
	return calls
}

// text evaluates a string literal, or a parameter that is bound to one. A missing expression is the empty string.
func (f metricsFile) text(e ast.Expr, b bindings) string {
	if e == nil {
		return ""
	}
	if argument, ok := b[identName(e)]; ok {
		e = argument
	}
	literal, ok := e.(*ast.BasicLit)
	f.require(e, ok, "use a string literal")
	text, err := strconv.Unquote(literal.Value)
	f.require(e, err == nil, "use a string literal")
	return text
}

func (f metricsFile) labels(e ast.Expr) (labels []string) {
	if identName(e) == "nil" {
		return nil
	}
	list, ok := e.(*ast.CompositeLit)
	f.require(e, ok, "list the labels in a slice literal")
	for _, label := range list.Elts {
		labels = append(labels, code(f.text(label, nil)))
	}
	return labels
}

func (f metricsFile) require(at ast.Node, ok bool, advice string) {
	if !ok {
		f.t.Fatalf("%s: the reference can't list this metric: %s", f.positions.Position(at.Pos()), advice)
	}
}

// prometheusName returns X for the expression prometheus.X, and otherwise the empty string.
func prometheusName(e ast.Expr) string {
	if s, ok := e.(*ast.SelectorExpr); ok && identName(s.X) == "prometheus" {
		return s.Sel.Name
	}
	return ""
}

func identName(e ast.Expr) string {
	if id, ok := e.(*ast.Ident); ok {
		return id.Name
	}
	return ""
}
