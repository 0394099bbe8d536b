package main

import (
	"database/sql"
	"expvar"
	"flag"
	"io/fs"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"google.golang.org/protobuf/reflect/protoregistry"

	"fletch"
)

// A job's plugin shares the registries of this program, and most of them panic if a name is taken.
func TestGlobalNames(t *testing.T) {
	check := func(kind, name string, prefixes ...string) {
		if !slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(name, prefix) }) {
			t.Errorf("the %s %q is registered, so no job can have its own", kind, name)
		}
	}
	for file := range protoregistry.GlobalFiles.RangeFiles {
		check("file", file.Path(), "fletch/v1/", "google/", "grpc/", "io/prometheus/", "opentelemetry/")
		check("package", string(file.Package()), "fletch.v1", "google.", "grpc.", "io.prometheus.", "opentelemetry.")
	}
	for _, name := range sql.Drivers() {
		check("SQL driver", name)
	}
	flag.VisitAll(func(f *flag.Flag) { check("flag", f.Name, "test.", "update") }) // those of the tests
	expvar.Do(func(v expvar.KeyValue) { check("variable", v.Key, "cmdline", "memstats") })
	metrics, err := prometheus.DefaultGatherer.Gather()
	if err != nil {
		t.Fatal(err)
	}
	for _, metric := range metrics {
		check("metric", metric.GetName(), "go_", "process_")
	}
}

// Many registries can't be listed, so this test looks for their use in the packages that jobs and services link.
func TestNoGlobalRegistration(t *testing.T) {
	registers := regexp.MustCompile(`(?m)^[^/\n]*\b(` + strings.Join([]string{
		`(arrow|balancer|crypto|encoding|gob|image|prometheus|resolver|sql|zip)\.(Must)?Register\w*\(`,
		`(grpclog|log|otel|resolver|slog)\.Set\w+\(`,
		`flag\.(Bool|Duration|Float64|Func|Int|String|Text|Uint|Var)\w*\(`,
		`http\.(Handle\(|HandleFunc\(|DefaultServeMux)`,
		`mime\.AddExtensionType|pprof\.NewProfile|protoregistry\.Global\w+\.Register`,
		`expvar\.|promauto\.|net/http/pprof"|github.com/jackc/pgx/v5/stdlib"`,
	}, "|") + `)`)
	err := fs.WalkDir(fletch.Sources, ".", func(name string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") {
			return err
		}
		text, err := fletch.Sources.ReadFile(name)
		if match := registers.FindSubmatch(text); match != nil {
			t.Errorf("%s changes a registry that belongs to the user's program: %s", name, match[1])
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}
