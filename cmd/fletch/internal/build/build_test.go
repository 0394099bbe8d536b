package build

import (
	"errors"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/goleak"

	"fletch"
	"fletch/cmd/fletch/internal/source"
	"fletch/internal/cluster/plugins"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// files makes a directory with these files.
func files(t *testing.T, contents map[string]string) (dir string) {
	t.Helper()
	dir, err := filepath.EvalSymlinks(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	for name, text := range contents {
		path := filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

const job = "package main\n\nfunc Job() {}\n\nfunc main() {}\n"

// prepared returns a builder that has prepared the job in a directory, or an error.
func prepared(t *testing.T, dir string) (*builder, error) {
	t.Helper()
	tool, err := source.FindTool()
	if err != nil {
		t.Fatal(err)
	}
	b := &builder{config: Config{Package: dir, Dir: t.TempDir()}, tool: tool}
	if err := b.readSettings(t.Context()); err != nil {
		return nil, err
	}
	return b, b.prepare(t.Context())
}

// TestSourcesOfAJob has where jobs may say that Fletch is. Unless that is in this program, ENGINE is a copy in the job's directory.
func TestSourcesOfAJob(t *testing.T) {
	engine := t.TempDir()
	if err := fletch.Unpack(engine); err != nil {
		t.Fatal(err)
	}
	const module = "module example.com/job\n\ngo 1.27\n"
	tests := []struct {
		name  string
		files map[string]string
		sdk   string
		want  string // the directory of the sources; empty: where those of this program are unpacked
		err   string
	}{
		{name: "replaced", files: map[string]string{"go.mod": module + "require fletch v0.0.0\nreplace fletch => ENGINE\n"}, want: engine},
		{name: "replaced by nothing", files: map[string]string{"go.mod": module + "require fletch v1.2.3\nreplace fletch => /nowhere\n"}},
		{name: "not required", files: map[string]string{"go.mod": module}},
		{name: "an early release", files: map[string]string{"go.mod": module + "require fletch v0.0.0\nreplace fletch => ./early\n", "early/go.mod": "module fletch\n"}},
		{name: "workspace", files: map[string]string{"go.mod": module, "go.work": "go 1.27.0\n\nuse (\n\t.\n\tENGINE\n)\n"}, want: engine},
		{name: "workspace without it", files: map[string]string{"go.mod": module + "require fletch v0.0.0\n", "go.work": "go 1.27.0\n\nuse .\n"}},
		{name: "workspace with others", files: map[string]string{
			"go.mod":     module + "require fletch v0.0.0\nreplace fletch => /nowhere\n",
			"lib/go.mod": "module example.com/lib\n\ngo 1.27\n\nrequire fletch v0.0.1\nreplace fletch => /nowhere\n", "lib/lib.go": "package lib\n",
			"go.work": "go 1.27.0\n\nuse (\n\t.\n\t./lib\n)\n", "more.go": "package main\n\nimport _ \"example.com/lib\"\n",
		}},
		{name: "workspace with two places", files: map[string]string{
			"go.mod":     module + "require fletch v0.0.0\nreplace fletch => /nowhere\n",
			"lib/go.mod": "module example.com/lib\n\ngo 1.27\n\nrequire fletch v0.0.1\nreplace fletch => /elsewhere\n",
			"go.work":    "go 1.27.0\n\nuse (\n\t.\n\t./lib\n)\n",
		}, err: "DIR/go.mod names: go: conflicting replacements for fletch"},
		{name: "workspace with a replacement", files: map[string]string{
			"go.mod":     module + "require example.com/lib v0.0.0\n",
			"lib/go.mod": "module example.com/lib\n\ngo 1.27\n", "lib/lib.go": "package lib\n",
			"go.work": "go 1.27.0\n\nuse .\n\nreplace example.com/lib => ./lib\n", "more.go": "package main\n\nimport _ \"example.com/lib\"\n",
		}},
		{name: "vendor", files: map[string]string{"go.mod": module, "vendor/modules.txt": "# wrong\n"}},
		{name: "named", files: map[string]string{"go.mod": module + "require fletch v0.0.0\nreplace fletch => /nowhere\n"}, sdk: engine, want: engine},
		{name: "named wrongly", files: map[string]string{"go.mod": module}, sdk: "/nowhere", err: "FLETCH_SDK must name a directory with fletch's sources, or be unset: open /nowhere/go.mod"},
		{name: "no module", files: map[string]string{}, err: "DIR is not a package that can be built: go: go.mod file not found"},
		{name: "no job", files: map[string]string{"go.mod": module, "main.go": "package main\n\nfunc main() {}\n"}, err: "DIR has no function Job"},
		{name: "newer Go", files: map[string]string{"go.mod": "module example.com/job\n\ngo 1.99\n"}, err: "requires go >= 1.99"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			t.Setenv(RootEnv, test.sdk)
			t.Setenv("GOPROXY", "off")
			contents := map[string]string{"main.go": job}
			for name, text := range test.files {
				contents[name] = strings.ReplaceAll(text, "ENGINE", engine)
			}
			dir := files(t, contents)
			b, err := prepared(t, dir)
			if test.err != "" {
				if err == nil || !strings.Contains(err.Error(), strings.ReplaceAll(test.err, "DIR", dir)) {
					t.Errorf("error %v, want %s", err, test.err)
				}
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			want := test.want
			if want == "" {
				want = filepath.Join(b.config.Dir, "fletch")
			}
			if b.work.engine != want {
				t.Errorf("the sources are in %s, want %s", b.work.engine, want)
			}
			if out, err := b.tool.Run(t.Context(), dir, "list", "-m", "-f", "{{.Dir}}", "fletch"); err != nil || string(out) != want+"\n" {
				t.Errorf("the go tool takes fletch from %s, %v", out, err)
			}
		})
	}
}

// TestFits has a job that this program can run, and what each difference does.
func TestFits(t *testing.T) {
	this, err := plugins.ThisBuild()
	if err != nil {
		t.Fatal(err)
	}
	this.Modules = map[string]string{"golang.org/x/sys": "v0.2.0 h1:sum"}
	root, err := filepath.Abs("../../../..")
	if err != nil {
		t.Fatal(err)
	}
	this.Root, this.ModuleCache = root, moduleCache(t) // as without -trimpath
	example := filepath.Join(root, "examples", "wordcount")
	tests := []struct {
		name   string
		differ func(b *builder)
		fits   bool
	}{
		{"nothing", func(*builder) {}, true},
		{"the sources", func(b *builder) { b.linked.shared["fletch/fault"] = "other" }, false},
		{"a module", func(b *builder) { b.linked.modules["golang.org/x/sys"] = "v0.1.0" }, false},
		{"no module", func(b *builder) { b.linked.modules["golang.org/x/sys"] = "v0.2.0" }, true},
		{"a module of the job", func(b *builder) { b.linked.modules["example.com/lib"] = "v0.1.0" }, true},
		{"Go", func(b *builder) { b.user.env["GOVERSION"] = "go1.99" }, false},
		{"the module cache", func(b *builder) { b.user.env["GOMODCACHE"] = "/elsewhere" }, false},
		{"the directory", func(b *builder) { b.work.engine = "/copy" }, false},
		{"the directory, of which a workspace has none", func(b *builder) { b.work.engine, b.work.main = "/copy", false }, true},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			b, err := prepared(t, example)
			if err != nil {
				t.Fatal(err)
			}
			delete(b.linked.modules, "golang.org/x/sys")
			test.differ(b)
			if fits := b.fits(this); fits != test.fits {
				t.Errorf("this program fits: %v, want %v", fits, test.fits)
			}
		})
	}
}

func moduleCache(t *testing.T) string {
	t.Helper()
	out, err := exec.Command("go", "env", "GOMODCACHE").Output()
	if err != nil {
		t.Fatal(err)
	}
	return strings.TrimSpace(string(out))
}

// TestUnpackAgain damages the unpacked sources.
func TestUnpackAgain(t *testing.T) {
	b := &builder{config: Config{Dir: t.TempDir()}}
	for _, damage := range []func(dir string) error{
		func(string) error { return nil },
		func(dir string) error { return os.RemoveAll(filepath.Join(dir, "fault")) },
		func(dir string) error { return os.WriteFile(filepath.Join(dir, "fault", "more.go"), nil, 0o600) },
		func(dir string) error {
			return os.WriteFile(filepath.Join(dir, "go.mod"), []byte("module fletch\n"), 0o600)
		},
		func(string) error { return nil },
	} {
		dir, err := b.unpacked()
		if err != nil {
			t.Fatal(err)
		}
		have, err := hashes(dir, plugins.Shared())
		if err != nil || !maps.Equal(have, plugins.Shared()) {
			t.Errorf("the sources differ from those of this program (%v)", err)
		}
		if !isIntact(dir) {
			t.Error("they are not taken for intact")
		}
		if err := damage(dir); err != nil {
			t.Fatal(err)
		}
	}
}

func TestFlags(t *testing.T) {
	b := &plugins.Build{Settings: map[string]string{"-race": "true", "-tags": "noasm,x", "-compiler": "gc", "CGO_ENABLED": "1"}}
	if got := strings.Join(flags(b), " "); got != "-race=true -tags=noasm,x" {
		t.Errorf("flags %s", got)
	}
}

// TestFinishMakesANewFile finishes a plugin twice. Masters may have linked the first file, so its bytes must stay.
func TestFinishMakesANewFile(t *testing.T) {
	dir := t.TempDir()
	shared, path, linked := filepath.Join(dir, "shared.so"), filepath.Join(dir, "job.so"), filepath.Join(dir, "linked")
	for _, text := range []string{"one", "two"} {
		if err := os.WriteFile(shared, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := finish(shared, path, &plugins.Manifest{}); err != nil {
			t.Fatal(err)
		}
		if text == "one" {
			if err := os.Link(path, linked); err != nil {
				t.Fatal(err)
			}
		}
	}
	for path, want := range map[string]string{linked: "one", path: "two"} {
		if text, err := os.ReadFile(path); err != nil || !strings.HasPrefix(string(text), want) {
			t.Errorf("%s has %q, %v, want %q", path, text, err, want)
		}
	}
}

func TestQuietBuildIsNotAnnounced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var loud, quiet strings.Builder
		announceIfSlow(Config{Package: "./job", Log: &loud})
		announceIfSlow(Config{Package: "./job", Log: &quiet, Quiet: true})
		<-time.After(time.Minute)
		synctest.Wait()
		if !strings.HasPrefix(loud.String(), "building ./job") || quiet.Len() > 0 {
			t.Errorf("a slow build prints %q, and a quiet one %q", &loud, &quiet)
		}
	})
}
