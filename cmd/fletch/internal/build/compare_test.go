package build

import (
	"bytes"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/mod/module"
	"golang.org/x/mod/zip"

	"fletch/internal/base/text/terminal"
)

// useProxy makes the go tool download from a directory: two versions of a library, and a module that requires the later
// one. The go tool prunes that requirement unless a main module requires that module directly.
func useProxy(t *testing.T) {
	t.Helper()
	served := map[string]string{}
	for m, requires := range map[module.Version]string{
		{Path: "example.com/lib", Version: "v1.0.0"}:    "",
		{Path: "example.com/lib", Version: "v1.1.0"}:    "",
		{Path: "example.com/unused", Version: "v1.0.0"}: "require example.com/lib v1.1.0\n",
	} {
		goMod := "module " + m.Path + "\n\ngo 1.27\n" + requires
		var archive bytes.Buffer
		err := zip.CreateFromDir(&archive, m, files(t, map[string]string{
			"go.mod":   goMod,
			"lib.go":   "package lib\n\nimport _ \"embed\"\n\n//go:embed data.txt\nvar Data string\n\nconst N=0XA\n",
			"more.go":  "package lib\n",
			"data.txt": "upstream",
		}))
		if err != nil {
			t.Fatal(err)
		}
		base := m.Path + "/@v/" + m.Version
		served[base+".mod"], served[base+".zip"] = goMod, archive.String()
		served[base+".info"] = fmt.Sprintf(`{"Version": %q}`, m.Version)
	}
	t.Setenv("GOPROXY", "file://"+files(t, served))
	t.Setenv("GOSUMDB", "off")
	t.Setenv("GOMODCACHE", t.TempDir())
	t.Cleanup(func() { shell(t, "", "chmod -R u+w $GOMODCACHE") })
}

func shell(t *testing.T, dir, script string) {
	t.Helper()
	cmd := exec.Command("sh", "-ec", script)
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", script, err, out)
	}
}

// smallJob returns a job that imports the library of useProxy, and has a stand-in for Fletch.
func smallJob(t *testing.T) (dir string) {
	t.Helper()
	dir = files(t, map[string]string{
		"go.mod": "module example.com/job\n\ngo 1.27\n\n" +
			"require fletch v0.0.0\nrequire example.com/lib v1.0.0\nreplace fletch => ./engine\n",
		"main.go":                     job,
		"imports.go":                  "package main\n\nimport _ \"example.com/lib\"\nimport _ \"fletch/fault\"\n",
		"prod.go":                     "//go:build prod\n\npackage main\n",
		"engine/go.mod":               "module fletch\n\ngo 1.27\n",
		"engine/fault/fault.go":       "package fault\n",
		"engine/cmd/executor/main.go": "package main\n",
	})
	shell(t, dir, "go mod tidy")
	return dir
}

func TestSameCodeAsGoBuild(t *testing.T) {
	useProxy(t)
	const (
		vendor = "go mod vendor; lib=vendor/example.com/lib; "
		patch  = vendor + "sed -i s/0XA/11/ $lib/lib.go; "
		fork   = "cp -r $GOMODCACHE/example.com/lib@v1.0.0 fork; chmod -R u+w fork; "
		raise  = "go mod edit -require=example.com/unused@v1.0.0 engine/go.mod; go mod tidy; "
		v1     = "lib@v1.0.0/lib.go"
	)
	tests := []struct {
		name, script, variable string
		compiles, warning, err string
	}{
		{name: "tags", variable: "GOFLAGS=-tags=dev '--tags=a prod'", compiles: "prod.go"},
		{name: "go env -w", script: "go env -w GOFLAGS=-tags=prod", compiles: "prod.go"},
		{name: "vendor", script: vendor, compiles: v1},
		{
			name:     "reformatted vendor",
			script:   vendor + `sed -i 's/0XA/0xA/; s,^const,// Note.\n&,; s/$/\r/' $lib/lib.go`,
			compiles: v1,
		},
		{name: "patch", script: patch, err: "vendor/example.com/lib/lib.go"},
		{name: "added file", script: vendor + "echo package lib > $lib/new.go", err: "lib/new.go"},
		{name: "removed file", script: vendor + "rm $lib/more.go", err: "lib/more.go"},
		{name: "embedded file", script: vendor + "echo > $lib/data.txt", err: "lib/data.txt"},
		{name: "patched engine", script: vendor + "echo var X int >> vendor/fletch/fault/fault.go", err: "fault.go"},
		{
			name:   "patch in a workspace",
			script: "go work init .; go work vendor; rm vendor/example.com/lib/more.go",
			err:    "lib/more.go",
		},
		{name: "advice to ignore a patch", script: patch, variable: "GOFLAGS=-mod=readonly", compiles: v1},
		{
			name:     "advice to keep a patch",
			script:   patch + fork + "cp $lib/lib.go fork; go mod edit -replace=example.com/lib=./fork && go mod vendor",
			compiles: "fork/lib.go",
		},
		{name: "raised by the workspace", script: raise, compiles: v1},
		{
			name:     "replacement of a raised version",
			script:   fork + "go mod edit -replace=example.com/lib@v1.0.0=./fork; " + raise + vendor,
			compiles: "fork/lib.go",
		},
		{
			name:     "raised by FLETCH_SDK",
			script:   "cp -r engine sdk; go mod edit -require=example.com/lib@v1.1.0 sdk/go.mod",
			variable: "FLETCH_SDK=sdk",
			warning:  "example.com/lib@v1.1.0 instead of example.com/lib@v1.0.0",
		},
		{
			name:     "modfile",
			script:   "cp go.mod prod.mod; go get -modfile=prod.mod example.com/lib@v1.1.0; echo module other > go.mod",
			variable: "GOFLAGS=-modfile=prod.mod",
			compiles: "lib@v1.1.0/lib.go",
		},
		{
			name:     "overlay",
			script:   `echo '{"Replace": {"prod.go": "imports.go"}}' > o.json`,
			variable: "GOFLAGS=-overlay=o.json",
			compiles: "prod.go",
		},
		{
			name:     "overlay of the engine",
			script:   `echo '{"Replace": {"engine/fault/new.go": "engine/fault/fault.go"}}' > o.json`,
			variable: "GOFLAGS=-overlay=o.json",
			err:      "fletch/fault",
		},
		{name: "cgo does not matter", variable: "CGO_ENABLED=0", compiles: v1},
		{
			name:     "cgo matters",
			script:   "sed -i 's/prod/!cgo/' prod.go",
			variable: "CGO_ENABLED=0",
			warning:  "without example.com/job/prod.go",
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			t.Setenv("GOFLAGS", "")
			t.Setenv("GOENV", filepath.Join(t.TempDir(), "env"))
			t.Chdir(smallJob(t))
			shell(t, "", test.script)
			if name, value, ok := strings.Cut(test.variable, "="); ok {
				t.Setenv(name, value)
			}
			b, err := prepared(t, ".")
			if err != nil || test.err != "" {
				_, mistake := errors.AsType[*terminal.UsageError](err)
				if !mistake || test.err == "" || !strings.Contains(err.Error(), test.err) {
					t.Errorf("error %v, want %q", err, test.err)
				}
				return
			}
			warned := strings.Join(b.warnings, "\n")
			if (warned == "") != (test.warning == "") || !strings.Contains(warned, test.warning) {
				t.Errorf("warnings %q, want %q", warned, test.warning)
			}
			const format = "{{if .Module}}{{range .GoFiles}}{{$.Dir}}/{{.}} {{end}}{{end}}"
			out, err := b.tool.Run(t.Context(), "", "list", "-deps", "-f", format)
			if err != nil || !strings.Contains(string(out), test.compiles) {
				t.Errorf("the plugin lacks %s: %v\n%s", test.compiles, err, out)
			}
		})
	}
}

func TestOverlayOfAnotherVersionsPackage(t *testing.T) {
	const name = "fletch/internal/vfs"
	packages := listing{name: {Dir: "/sdk/vfs", Module: &listedModule{Path: engineModule}}}
	b := &builder{work: &workspace{}, packages: packages, user: &settings{overlay: overlay{"/sdk/vfs/os.go": "/os.go"}}}
	if err := b.compareEngine(packages); err == nil || !strings.Contains(err.Error(), name) {
		t.Errorf("got %v, want a refusal that names the package", err)
	}
}
