package servers

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
)

// Python returns an interpreter that has the packages of a requirements file.
func Python(t testing.TB, requirements string) string {
	t.Helper()
	text, err := os.ReadFile(requirements)
	if err != nil {
		t.Fatal(err)
	}
	dir := install(t, fstest.MapFS{"python/requirements.txt": {Data: text}}, "python", pythonCommands(t)...)
	return filepath.Join(dir, "python", "bin", "python")
}

// pythonCommands returns the commands that make the environment "python" from requirements.txt. It has the version in .python-version,
// which is the latest for which all packages have builds.
func pythonCommands(t testing.TB) []string {
	t.Helper()
	version, err := os.ReadFile(filepath.Join(repository(t), ".python-version"))
	if err != nil {
		t.Fatal(err)
	}
	return []string{
		"python" + strings.TrimSpace(string(version)) + " -m venv python",
		"python/bin/python -m pip install --quiet --no-compile --disable-pip-version-check -r requirements.txt",
	}
}
