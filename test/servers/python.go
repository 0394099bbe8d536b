package servers

import (
	"os"
	"path/filepath"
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
	dir := install(t, fstest.MapFS{"python/requirements.txt": {Data: text}}, "python",
		"python3 -m venv python",
		"python/bin/python -m pip install --quiet --no-compile --disable-pip-version-check -r requirements.txt")
	return filepath.Join(dir, "python", "bin", "python")
}
