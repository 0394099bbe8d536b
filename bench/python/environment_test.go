package python

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// fakePython stands for python -m venv. The interpreter that it makes records its arguments, and fails if $FAIL is set.
const fakePython = `#!/bin/sh
mkdir -p "$3/bin"
printf '#!/bin/sh\necho "$*" >> "$LOG"\nexit $FAIL' > "$3/bin/python"
chmod +x "$3/bin/python"
`

// fake puts a fake Python in front of the others. It returns a function that counts the installations so far.
func fake(t *testing.T) (installations func() int) {
	t.Helper()
	bin, log := t.TempDir(), filepath.Join(t.TempDir(), "log")
	if err := os.WriteFile(filepath.Join(bin, program), []byte(fakePython), 0o700); err != nil { //nolint:gosec // a program
		t.Fatal(err)
	}
	t.Setenv("PATH", bin+":"+os.Getenv("PATH"))
	t.Setenv("LOG", log)
	return func() int {
		content, err := os.ReadFile(log)
		if err != nil {
			t.Fatal(err)
		}
		return strings.Count(string(content), "pip install")
	}
}

func TestEnvironmentIsKeptUntilTheRequirementsChange(t *testing.T) {
	installations := fake(t)
	dir := filepath.Join(t.TempDir(), "python")
	install := func(want int) {
		t.Helper()
		interpreter, err := Install(t.Context(), dir)
		if err != nil || interpreter != filepath.Join(dir, "bin", "python") || installations() != want {
			t.Errorf("%q after %d installations, want %d: %v", interpreter, installations(), want, err)
		}
	}
	install(1)
	install(1)
	for i, installed := range []string{"# " + program + "\npolars==0.1\n", "# python3.0\n" + string(requirements), string(requirements)} {
		if err := os.WriteFile(filepath.Join(dir, "installed.txt"), []byte(installed), 0o600); err != nil {
			t.Fatal(err)
		}
		install(2 + i)
	}
}

func TestProgramIsTheProjectsPython(t *testing.T) {
	version, err := os.ReadFile("../../.python-version")
	if err != nil || program != "python"+strings.TrimSpace(string(version)) {
		t.Errorf("the program is %s, and .python-version has %q: %v", program, version, err)
	}
}

func TestFailedInstallationIsRepeated(t *testing.T) {
	installations := fake(t)
	dir := filepath.Join(t.TempDir(), "python")
	t.Setenv("FAIL", "1")
	if _, err := Install(t.Context(), dir); err == nil || !strings.Contains(err.Error(), "package index") {
		t.Errorf("error %v", err)
	}
	t.Setenv("FAIL", "0")
	if _, err := Install(t.Context(), dir); err != nil || installations() != 2 {
		t.Errorf("%d installations, %v", installations(), err)
	}
}

func TestMissingPythonIsNamed(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	if _, err := Install(t.Context(), filepath.Join(t.TempDir(), "python")); err == nil || !strings.Contains(err.Error(), "put "+program) {
		t.Errorf("error %v", err)
	}
}
