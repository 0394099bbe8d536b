package servers

import (
	"errors"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"fletch/test/gobuild"
)

// tool returns a server's program, of the version that tools/NAME/go.mod pins. Go compiles it once, which takes minutes, and keeps it in its cache.
func tool(t testing.TB, name string) string {
	t.Helper()
	path, err := gobuild.Tool(filepath.Join(repository(t), "tools", name, "go.mod"), name)
	if err != nil {
		t.Fatal(err)
	}
	return path
}

// repository returns the root of Fletch's module. Modules that replace it may start servers, too.
func repository(t testing.TB) string {
	t.Helper()
	return output(t, "go", "list", "-m", "-f", "{{.Dir}}", "fletch")
}

// output returns what a command prints, without what it says about its work, such as downloads.
func output(t testing.TB, name string, args ...string) string {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), name, args...).Output()
	if err != nil {
		var said []byte
		if exit, ok := errors.AsType[*exec.ExitError](err); ok {
			said = exit.Stderr
		}
		t.Fatalf("%s %s: %v\n%s", name, strings.Join(args, " "), err, said)
	}
	return strings.TrimSpace(string(out))
}
