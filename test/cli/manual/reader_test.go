package manual

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"fletch/test/harness"
	"fletch/test/internal/clitest"
)

// declaration matches a struct or a function as gofmt writes it, with its name.
var declaration = regexp.MustCompile(`(?ms)^(?:type|func) (\w+)[^\n]*\{$.*?^\}\n`)

// reader is someone who follows a page with a shell and an editor.
type reader struct {
	t         *testing.T
	home, dir string
	env       []string
}

func newReader(t *testing.T) *reader {
	t.Helper()
	home := t.TempDir()
	own := []string{"XDG_STATE_HOME=" + filepath.Join(home, "state"), "FLETCH_TIMEOUT=1m"}
	r := &reader{t: t, home: home, dir: home, env: slices.Concat(os.Environ(), clitest.Environment, own)}
	t.Cleanup(func() { harness.Must(t, clitest.StopCluster(r.env)) })
	return r
}

// run runs commands and returns their standard output. The next commands start in the directory where these end.
func (r *reader) run(commands string) string {
	r.t.Helper()
	script := strings.ReplaceAll(commands, "~/", r.home+"/") + `printf '\0%s' "$PWD"`
	var stderr strings.Builder
	cmd := exec.CommandContext(r.t.Context(), "bash", "-euo", "pipefail", "-c", script)
	cmd.Dir, cmd.Env, cmd.Stderr = r.dir, r.env, &stderr
	out, err := cmd.Output()
	if err != nil {
		r.t.Fatalf("%s%v\n%s%s", commands, err, out, &stderr)
	}
	printed, dir, _ := strings.Cut(string(out), "\x00")
	r.dir = dir
	return printed
}

// declare adds declarations to the job or its test, and removes earlier ones with the same names.
func (r *reader) declare(code string) {
	r.t.Helper()
	file := "main.go"
	if strings.HasPrefix(code, "func Test") {
		file = "main_test.go"
	}
	names := map[string]bool{}
	for _, d := range declaration.FindAllStringSubmatch(code, -1) {
		names[d[1]] = true
	}
	r.edit(file, func(source string) string {
		for _, d := range declaration.FindAllStringSubmatch(source, -1) {
			if names[d[1]] {
				source = strings.Replace(source, d[0], "", 1)
			}
		}
		return source + "\n" + code
	})
}

// patch applies one hunk of a diff to the job.
func (r *reader) patch(diff string) {
	r.t.Helper()
	var before, after strings.Builder
	for line := range strings.Lines(diff) {
		if line[0] != '+' {
			before.WriteString(line[1:])
		}
		if line[0] != '-' {
			after.WriteString(line[1:])
		}
	}
	r.edit("main.go", func(source string) string { return strings.Replace(source, before.String(), after.String(), 1) })
}

func (r *reader) edit(file string, change func(source string) string) {
	r.t.Helper()
	path := filepath.Join(r.dir, file)
	source, err := os.ReadFile(path)
	harness.Must(r.t, err)
	changed := change(string(source))
	if changed == string(source) {
		r.t.Fatalf("an edit does not apply to %s:\n%s", file, source)
	}
	harness.Must(r.t, os.WriteFile(path, []byte(changed), 0o600))
}
