package build

import (
	"debug/buildinfo"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"testing"

	"fletch/internal/base/text/terminal"
	"fletch/internal/cluster/plugins"
)

// otherArch is the architecture of workers that this machine does not have.
var otherArch = map[string]string{"amd64": "arm64", "arm64": "amd64"}[runtime.GOARCH]

func TestTarget(t *testing.T) {
	here, other := plugins.ThisPlatform, "linux/"+otherArch
	tests := []struct {
		name     string
		config   Config
		variable string
		want     string // a platform, or a part of the error
		warns    bool
	}{
		{name: "file", want: here},
		{name: "file for another architecture", variable: "GOARCH=" + otherArch, want: other},
		{name: "file for another system", variable: "GOOS=windows", want: "GOOS asks for windows"},
		{name: "file for no worker", variable: "GOARCH=riscv64", want: `can't be built for "linux/riscv64"`},
		{name: "run", config: Config{Purpose: ForThisMachine}, variable: "GOARCH=" + otherArch, want: here},
		{name: "other workers", config: Config{Purpose: ForCluster, Workers: []string{other}}, want: other},
		{name: "mixed workers", config: Config{Purpose: ForCluster, Workers: []string{other, here}}, want: here},
		{name: "chosen workers", config: Config{Purpose: ForCluster, Workers: []string{here, other}}, variable: "GOARCH=" + otherArch, want: other},
		{name: "no such workers", config: Config{Purpose: ForCluster, Workers: []string{here}}, variable: "GOARCH=" + otherArch, want: here},
		{name: "strange workers", config: Config{Purpose: ForCluster, Workers: []string{"-x/y"}}, want: `can't be built for "-x/y"`},
		{name: "unknown workers", config: Config{Purpose: ForCluster}, variable: "GOARCH=" + otherArch, want: here, warns: true},
		{name: "advice for unknown workers", config: Config{Purpose: ForCluster, Form: Static}, variable: "GOARCH=" + otherArch, want: other},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			env := map[string]string{"GOOS": runtime.GOOS, "GOARCH": runtime.GOARCH}
			name, value, _ := strings.Cut(test.variable, "=")
			env[name] = value
			b := &builder{config: test.config, user: &settings{env: env}}
			got, err := b.target()
			if err != nil {
				got = err.Error()
			}
			if !strings.Contains(got, test.want) || (len(b.warnings) > 0) != test.warns {
				t.Errorf("got %s with the warnings %q, want %s", got, b.warnings, test.want)
			}
		})
	}
}

// withStatic gives the stand-in for Fletch of smallJob a package static, whose program prints what it was built from.
const withStatic = `
mkdir -p engine/worker/executor/static engine/local
echo 'package local; func Main() {}' > engine/local/main.go
echo 'package static; func Main(job, main, _ func()) { job(); if main != nil { main() } }' > engine/worker/executor/static/static.go
printf '//go:build modules\npackage fault\nimport _ "fletch/local"\nimport _ "fletch/worker/executor/static"' > engine/fault/modules.go
echo 'package main; import "example.com/lib"; var v string; func Job() { print(lib.N, v) }' > main.go
echo 'package main; func main() { print(" main") }' > start.go
`

// embedAll returns a script that makes a package embed its own source files.
func embedAll(pkg, dir string) string {
	return fmt.Sprintf(`printf 'package %s\nimport "embed"\n//go:embed *.go\nvar All embed.FS\n' > %s/all.go; `, pkg, dir)
}

const useWords = `echo 'package main; import "example.com/job/words"
func init() { files, _ := words.All.ReadDir("."); print(len(files), " file, ") }' > use.go`

// TestForm builds small programs, and so ends before a plugin would be compiled.
func TestForm(t *testing.T) {
	useProxy(t)
	const (
		noCompiler = "CC=no-such-compiler"
		patch      = "go mod vendor; sed -i s/0XA/11/ vendor/example.com/lib/lib.go; "
	)
	tests := []struct {
		name, script, variable string
		form                   Form
		note, prints, err      string
	}{
		{name: "chosen", script: withStatic, form: Static, prints: "10 main"},
		{name: "no compiler", script: withStatic, variable: noCompiler, note: "C compiler (no-such-compiler was not found)", prints: "10 main"},
		{name: "vendor", script: withStatic + patch, variable: "GOMODCACHE=/nowhere", note: "vendor directory", prints: "11 main"},
		{
			name:   "vendor in a workspace",
			script: withStatic + "go work init .; go work vendor; sed -i s/0XA/12/ vendor/example.com/lib/lib.go",
			note:   "vendor directory",
			prints: "12 main",
		},
		{name: "no main", script: withStatic + "rm start.go", form: Static, prints: "10"},
		{name: "tag", script: withStatic + "sed -i '1i //go:build prod' start.go", variable: "GOFLAGS=-tags=prod", form: Static, prints: "10 main"},
		{name: "linker flag", script: withStatic, variable: "GOFLAGS=-ldflags=-X=main.v=x", form: Static, prints: "10x main"},
		{
			name:     "overlay",
			script:   withStatic + `sed s/'" main'/'" other'/ start.go > other; echo '{"Replace": {"start.go": "other"}}' > o.json`,
			variable: "GOFLAGS=-overlay=o.json",
			form:     Static,
			prints:   "10 other",
		},
		{name: "plugin without a compiler", script: withStatic, variable: noCompiler, form: Plugin, err: "leave out --static=false"},
		{name: "plugin with vendor", script: withStatic + patch, form: Plugin, err: "would lack the changes in"},
		{name: "vendor of an old engine", script: patch, err: "would lack the changes in"},
		{name: "old engine", variable: noCompiler, err: "was not found), and a static program can't be built: go build can't load"},
		{name: "another engine", script: withStatic, variable: RootEnv + "=engine", form: Static, err: RootEnv + " applies only to plugins"},
		{name: "embedded sources", script: withStatic + embedAll("main", "."), form: Static, err: "narrow its pattern"},
		{
			name:   "embedded sources of a library",
			script: withStatic + "mkdir words\n" + embedAll("words", "words") + useWords,
			form:   Static,
			prints: "1 file, 10 main",
		},
		{name: "no job", script: withStatic + "rm main.go", form: Static, err: "has no function Job"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			t.Setenv("GOFLAGS", "")
			t.Chdir(smallJob(t))
			shell(t, "", test.script)
			if name, value, ok := strings.Cut(test.variable, "="); ok {
				t.Setenv(name, value)
			}
			var log strings.Builder
			job, err := Build(t.Context(), Config{Package: ".", Dir: t.TempDir(), Log: &log, Form: test.form})
			if err != nil || test.err != "" {
				if _, mistake := errors.AsType[*terminal.UsageError](err); !mistake || test.err == "" || !strings.Contains(err.Error(), test.err) {
					t.Errorf("error %v, want %q", err, test.err)
				}
				return
			}
			_, note, _ := strings.Cut(log.String(), "built a static program, because")
			if (note == "") != (test.note == "") || !strings.Contains(note, test.note) {
				t.Errorf("the log is %q, want the reason %q", &log, test.note)
			}
			if out, err := exec.Command(job.Program).CombinedOutput(); err != nil || string(out) != test.prints {
				t.Errorf("the program prints %q (%v), want %q", out, err, test.prints)
			}
		})
	}
}

// TestStaticForOtherWorkers needs two programs: one for the workers, and one that describes the job here.
func TestStaticForOtherWorkers(t *testing.T) {
	useProxy(t)
	t.Setenv("GOFLAGS", "")
	t.Chdir(smallJob(t))
	shell(t, "", withStatic+`printf '//go:build '`+otherArch+`'\npackage main\nimport "C"\n' > c.go`)
	other := "linux/" + otherArch
	var log strings.Builder
	job, err := Build(t.Context(), Config{Package: ".", Dir: t.TempDir(), Log: &log, Purpose: ForCluster, Workers: []string{other}})
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(log.String(), "cross-compiler:\n\texample.com/job\n") {
		t.Errorf("no warning names the package with C code:\n%s", &log)
	}
	if out, err := exec.Command(job.Describer).CombinedOutput(); err != nil || string(out) != "10 main" {
		t.Errorf("the describer prints %q (%v)", out, err)
	}
	info, err := buildinfo.ReadFile(job.Program)
	if err != nil || !strings.Contains(info.String(), "GOARCH="+otherArch) {
		t.Errorf("the program is not for %s: %v\n%s", other, err, info)
	}
	if platform, err := plugins.ReadPlatform(job.Plugin); err != nil || platform != other {
		t.Errorf("a master would not look for workers with %s: %v", other, err)
	}
}

// TestStaticCompilerMessages checks that an error names the user's file and line, although the compiler reads a copy.
func TestStaticCompilerMessages(t *testing.T) {
	useProxy(t)
	t.Setenv("GOFLAGS", "")
	dir := smallJob(t)
	shell(t, dir, withStatic+"echo 'var _ = unknown' >> start.go")
	_, err := Build(t.Context(), Config{Package: dir, Dir: t.TempDir(), Log: io.Discard, Form: Static})
	if want := fmt.Sprintf("%s/start.go:2:9: undefined: unknown", dir); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("error %v, want %s", err, want)
	}
	if _, err := os.Stat(dir + "/" + addedFile); err == nil {
		t.Error("the build has written to the job's directory")
	}
}
