package servers

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"fletch/internal/base/sys/flock"
	"fletch/test/gobuild"
)

// install runs commands in a copy of the directory name of files, and returns that copy. It is made once, in the user's directory for caches,
// and again when the files or the commands change.
func install(t testing.TB, files fs.FS, name string, commands ...string) string {
	t.Helper()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatalf("install %s (make test-integration installs the programs for that): %v", name, err)
		}
	}
	files, err := fs.Sub(files, name)
	must(err)
	entries, err := fs.ReadDir(files, ".")
	must(err)
	recipe := fmt.Append(nil, commands)
	for _, e := range entries {
		text, err := fs.ReadFile(files, e.Name())
		must(err)
		recipe = append(recipe, text...)
	}
	cache, err := gobuild.Cache()
	must(err)
	dir := filepath.Join(cache, fmt.Sprintf("%s-%.8x", name, sha256.Sum256(recipe)))
	must(os.MkdirAll(filepath.Dir(dir), 0o755))
	lock, err := os.OpenFile(dir+".lock", os.O_CREATE|os.O_RDWR, 0o644)
	must(err)
	defer lock.Close()
	must(flock.Wait(t.Context(), lock)) // another package's test may be installing it
	if _, err := os.Stat(dir); !errors.Is(err, os.ErrNotExist) {
		must(err)
		return dir
	}
	unfinished := dir + ".new"
	must(errors.Join(os.RemoveAll(unfinished), os.CopyFS(unfinished, files)))
	for _, command := range commands {
		words := strings.Fields(command)
		cmd := exec.CommandContext(t.Context(), words[0], words[1:]...)
		cmd.Dir = unfinished
		if output, err := cmd.CombinedOutput(); err != nil {
			must(fmt.Errorf("%s: %w: %s", command, err, output))
		}
	}
	must(os.Rename(unfinished, dir))
	return dir
}
