package suite

import (
	"os"
	"path/filepath"
	"testing"
)

func TestOnlyLinesOfCodeCount(t *testing.T) {
	const source = "package p\n\nimport \"os\"\n\n// f exits.\nfunc f() {\n\t// Why.\n\n\tos.Exit(1) // at once\n}\n"
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "f.go"), []byte(source), 0o600); err != nil {
		t.Fatal(err)
	}
	if lines, err := linesOfCode(filepath.Join(dir, "*.go")); lines != 3 || err != nil {
		t.Errorf("%d lines, want 3; error %v", lines, err)
	}
	if _, err := linesOfCode(filepath.Join(dir, "renamed_*.go")); err == nil {
		t.Error("a pattern without files is no error")
	}
}
