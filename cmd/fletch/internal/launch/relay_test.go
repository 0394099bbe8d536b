package launch

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"fletch/internal/base/auth/mask"
)

// runWithSecret runs a script as a job that has the secret $KEY, with files in place of standard output and error.
func runWithSecret(t *testing.T, script string, stdout, stderr *os.File) int {
	t.Helper()
	defer func(stdout, stderr *os.File) { os.Stdout, os.Stderr = stdout, stderr }(os.Stdout, os.Stderr)
	os.Stdout, os.Stderr = stdout, stderr
	secrets := []string{"KEY=Mv5xW2kp9RhT4"}
	config := Config{Env: secrets, Mask: mask.New(secrets)}
	config.Local.TempDir = t.TempDir()
	c, err := start(t.Context(), program{path: "/bin/sh", name: "sh", args: []string{"-c", script}}, config)
	if err != nil {
		t.Fatal(err)
	}
	code, err := c.wait(make(chan os.Signal))
	if err != nil {
		t.Error(err)
	}
	return code
}

func newFile(t *testing.T) (f *os.File, content func() string) {
	t.Helper()
	f, err := os.Create(filepath.Join(t.TempDir(), "printed"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { f.Close() })
	return f, func() string {
		text, _ := os.ReadFile(f.Name())
		return string(text)
	}
}

func TestRelayMasks(t *testing.T) {
	stdout, out := newFile(t)
	stderr, errors := newFile(t)
	const script = `echo "record $KEY" >&$` + mask.OutputsVariable + `
		printf Mv5xW; echo "panic: $KEY" >&2; printf '2kp9RhT4 Mv5'; echo ended 1 >&3`
	code := runWithSecret(t, script, stdout, stderr)
	if code != 1 || out() != "record Mv5xW2kp9RhT4\n*** Mv5" || errors() != "panic: ***\n" {
		t.Errorf("exit code %d, standard output %q, standard error %q", code, out(), errors())
	}
}

// TestRelayEndsWithJob leaves a process behind that holds the pipes until the test ends.
func TestRelayEndsWithJob(t *testing.T) {
	stdin, release, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer stdin.Close()
	defer release.Close()
	defer func(own *os.File) { os.Stdin = own }(os.Stdin)
	os.Stdin = stdin
	both, printed := newFile(t)
	runWithSecret(t, `exec 6<&0; cat <&6 & i=0
		while [ $((i += 1)) -le 10000 ]; do echo "out $KEY"; echo error >&2; done; echo ended 0 >&3`, both, both)
	if have := printed(); have != strings.Repeat("out ***\nerror\n", 10000) {
		t.Errorf("%d bytes that begin with %.100q", len(have), have)
	}
}
