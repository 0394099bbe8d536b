//go:build integration

package cli

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/mod/module"
	"golang.org/x/mod/zip"

	"fletch/test/internal/clitest"
)

// TestHosted has teams host a copy of Fletch's repository, and a job whose go.mod names it instead of its own copy of the sources: in git,
// and on a module proxy that is a file tree.
func TestHosted(t *testing.T) {
	t.Parallel()
	repository, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	moduleCache, err := goEnv("GOMODCACHE")
	if err != nil {
		t.Fatal(err)
	}
	usual, err := goEnv("GOPROXY")
	if err != nil {
		t.Fatal(err)
	}
	proxies := "file://" + moduleCache + "/cache/download," + usual // a fresh machine has not fetched everything yet
	const version = "v1.11.0"
	tests := map[string]struct {
		path string
		host func(t *testing.T, dir string) (environment []string) // hosts the module below dir
	}{
		"git": {"git.example.com/data/fletch.git", func(t *testing.T, dir string) []string {
			run(t, dir, nil, "git", "clone", "--quiet", "--bare", repository, "fletch.git")
			run(t, filepath.Join(dir, "fletch.git"), nil, "git", "-c", "user.name=a", "-c", "user.email=a@example.com", "tag", "--force", version, "HEAD")
			return []string{
				"GIT_CONFIG_COUNT=1", "GIT_CONFIG_KEY_0=url.file://" + dir + "/fletch.git.insteadOf", "GIT_CONFIG_VALUE_0=https://git.example.com/data/fletch",
				"GIT_ALLOW_PROTOCOL=file:https", "GOPRIVATE=git.example.com",
			}
		}},
		"proxy": {"modules.example.com/fletch", func(t *testing.T, dir string) []string {
			m := module.Version{Path: "modules.example.com/fletch", Version: version}
			versions := filepath.Join(dir, filepath.FromSlash(m.Path), "@v")
			if err := os.MkdirAll(versions, 0o755); err != nil {
				t.Fatal(err)
			}
			run(t, dir, nil, "git", "clone", "--quiet", repository, "clone")
			hosted := filepath.Join(dir, "clone", "format", "textio", "hosted.go")
			if err := os.WriteFile(hosted, []byte("package textio\n\n// Hosted is in the hosted copy alone.\nconst Hosted = true\n"), 0o600); err != nil {
				t.Fatal(err)
			}
			run(t, filepath.Join(dir, "clone"), nil, "git", "add", "--all")
			run(t, filepath.Join(dir, "clone"), nil, "git", "-c", "user.name=a", "-c", "user.email=a@example.com", "commit", "--quiet", "--message=hosted")
			f, err := os.Create(filepath.Join(versions, version+".zip"))
			if err != nil {
				t.Fatal(err)
			}
			mod, readErr := os.ReadFile(filepath.Join(repository, "go.mod"))
			err = errors.Join(readErr, zip.CreateFromVCS(f, m, filepath.Join(dir, "clone"), "HEAD", ""), f.Close(),
				os.WriteFile(filepath.Join(versions, version+".mod"), mod, 0o600),
				os.WriteFile(filepath.Join(versions, version+".info"), []byte(`{"Version":"`+version+`"}`), 0o600))
			if err != nil {
				t.Fatal(err)
			}
			return []string{"GOPROXY=file://" + dir + "," + proxies, "GONOSUMDB=modules.example.com"}
		}},
	}
	// What is fetched goes into a module cache of its own, because the repository changes and the version does not.
	fetched := t.TempDir()
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			environment := append([]string{
				"GOPROXY=" + proxies, "GOMODCACHE=" + fetched, "GOFLAGS=-modcacherw", "GOSUMDB=off",
			}, test.host(t, dir)...)
			run(t, dir, nil, clitest.Fletch(), "init", "mine")
			job := filepath.Join(dir, "mine")
			if err := os.RemoveAll(filepath.Join(job, "third_party")); err != nil {
				t.Fatal(err)
			}
			run(t, job, nil, "go", "mod", "edit", "-require=fletch@"+version, "-replace=fletch="+test.path+"@"+version)
			run(t, job, environment, "go", "mod", "tidy")
			run(t, job, environment, "go", "list", "-deps", ".")
			if out := run(t, job, environment, "go", "list", "-m", "-f", "{{.Replace}}", "fletch"); strings.TrimSpace(out) != test.path+" "+version {
				t.Errorf("fletch comes from %s", out)
			}
			if name != "proxy" {
				return
			}
			// Another machine has not fetched the module yet. fletch must do so, and not take the sources that it has.
			for _, path := range []string{test.path, "cache/download/" + test.path} {
				if err := os.RemoveAll(filepath.Join(fetched, path)); err != nil {
					t.Fatal(err)
				}
			}
			if err := os.WriteFile(filepath.Join(job, "hosted.go"), []byte("package main\n\nimport \"fletch/format/textio\"\n\nvar _ = textio.Hosted\n"), 0o600); err != nil {
				t.Fatal(err)
			}
			run(t, job, environment, clitest.Fletch(), "build", ".", "-o", "mine.so")
			run(t, job, nil, clitest.Fletch(), "run", "--quiet", "mine.so", "--input", "data", "--output", filepath.Join(dir, "out"))
		})
	}
}

// run runs a command in a directory and returns its output.
func run(t *testing.T, dir string, environment []string, name string, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), name, args...) // it may compile all of Fletch, so only the timeout of go test limits it
	cmd.Dir, cmd.Env = dir, append(os.Environ(), environment...)
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s %s: %v\n%s", name, strings.Join(args, " "), err, out)
	}
	return string(out)
}

func goEnv(name string) (string, error) {
	out, err := exec.Command("go", "env", name).Output()
	return strings.TrimSpace(string(out)), err
}
