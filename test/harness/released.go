package harness

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"fletch/test/gobuild"
)

// ReleasedSources returns the directory with the sources of a commit of this repository.
func ReleasedSources(t *testing.T, commit string) (sources string) {
	t.Helper()
	root, err := ModuleDir()
	Must(t, err)
	cache, err := gobuild.Cache()
	Must(t, err)
	// The directory is always the same, so that fletch finds the jobs that it has built there.
	sources = filepath.Join(cache, "released-"+commit)
	if _, err := os.Stat(sources); errors.Is(err, os.ErrNotExist) {
		Must(t, checkOut(t, root, commit, sources))
	}
	return sources
}

// checkOut writes the files of a commit to a directory, which appears whole.
func checkOut(t *testing.T, repository, commit, dir string) error {
	if err := os.MkdirAll(filepath.Dir(dir), 0o755); err != nil {
		return err
	}
	unfinished, err := os.MkdirTemp(filepath.Dir(dir), "checkout-") //nolint:usetesting // a rename needs the same file system
	if err != nil {
		return err
	}
	cmd := exec.CommandContext(t.Context(), "git", "-C", repository, "--work-tree", unfinished, "checkout", commit, "--", ".")
	cmd.Env = append(cmd.Environ(), "GIT_INDEX_FILE="+filepath.Join(t.TempDir(), "index")) // leave the repository's index alone
	if out, err := cmd.CombinedOutput(); err != nil {
		return errors.Join(fmt.Errorf("check out %s, which needs a clone with its history (git fetch --unshallow): %w\n%s", commit, err, out), os.RemoveAll(unfinished))
	}
	if err := os.Rename(unfinished, dir); !errors.Is(err, os.ErrExist) {
		return err
	}
	return os.RemoveAll(unfinished) // the tests of another package were faster
}
