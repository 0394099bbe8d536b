package launch

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"fletch/internal/cluster/plugins"
)

// TestUnpack takes the program from a file whose plugin does not fit this program, so that the file's own program has to open it. Without a program,
// nothing can.
func TestUnpack(t *testing.T) {
	dir := t.TempDir()
	plugin, program := filepath.Join(dir, "plugin"), filepath.Join(dir, "program")
	for path, text := range map[string]string{plugin: "a plugin", program: "a program"} {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	var packed bytes.Buffer
	if err := plugins.Pack(&packed, plugin, program); err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(dir, "job.so")
	if err := os.WriteFile(file, packed.Bytes(), 0o600); err != nil {
		t.Fatal(err)
	}
	for cache, usable := range map[string]bool{t.TempDir(): true, file: false} {
		t.Setenv("XDG_CACHE_HOME", cache)
		job, release, err := Unpack(file)
		if err != nil {
			t.Fatal(err)
		}
		for path, want := range map[string]string{job.Plugin: packed.String(), job.Program: "a program"} {
			if text, err := os.ReadFile(path); err != nil || string(text) != want {
				t.Errorf("%s has %q, %v, want %q", path, text, err, want)
			}
		}
		if err := release(); err != nil {
			t.Error(err)
		}
		if sum := fmt.Sprintf("%x", sha256.Sum256([]byte("a program"))); job.Plugin != file || job.Final || job.ProgramSum != sum {
			t.Errorf("%+v, want the plugin in its file, and a program with the SHA-256 %s", job, sum)
		}
		if _, err := os.Stat(job.Program); (err == nil) != usable {
			t.Errorf("there is a cache: %t, the program afterwards: %v", usable, err)
		}
	}
	_, release, err := Unpack(plugin)
	if _, mismatch := errors.AsType[*plugins.Mismatch](err); !mismatch {
		t.Errorf("a file without a program: %v", err)
	}
	if err := release(); err != nil {
		t.Error(err)
	}
}
