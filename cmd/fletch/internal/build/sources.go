package build

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"

	"fletch"
	"fletch/internal/base/text/terminal"
	"fletch/internal/cluster/plugins"
)

// RootEnv names the variable for a directory with Fletch's sources. Jobs are built from it, whatever their go.mod says.
const RootEnv = "FLETCH_SDK"

// findSources chooses the directory of Fletch's sources: that of FLETCH_SDK, or the one that the job's go.mod names. If the job
// names none that is here and has the program for its plugin, the sources in this program are used.
func (b *builder) findSources() error {
	if named := os.Getenv(RootEnv); named != "" && !b.work.main {
		dir, err := filepath.Abs(named)
		if err != nil {
			return err
		}
		b.work.engine = dir
		return checkModule(dir)
	}
	if b.work.main || b.work.engine != "" && hasProgram(b.work.engine) {
		return nil
	}
	dir, err := b.unpacked()
	b.work.engine = dir
	return err
}

// hasProgram tells whether a directory of Fletch's sources has the program that opens plugins.
func hasProgram(dir string) bool {
	_, err := os.Stat(filepath.Join(dir, "cmd", "executor"))
	return err == nil
}

// checkModule checks that a directory holds Fletch's module.
func checkModule(dir string) error {
	text, err := os.ReadFile(filepath.Join(dir, "go.mod"))
	if err == nil && !bytes.HasPrefix(text, []byte("module fletch\n")) {
		err = errors.New("it contains another module")
	}
	if err == nil && !hasProgram(dir) {
		err = errors.New("it lacks cmd/executor")
	}
	if err != nil {
		return terminal.Usagef("%s must name a directory with fletch's sources, or be unset: %w", RootEnv, err)
	}
	return nil
}

// unpacked returns the directory of this program's sources. It unpacks them if they are not there, or were changed.
func (b *builder) unpacked() (dir string, err error) {
	dir = filepath.Join(b.config.Dir, "fletch")
	if isIntact(dir) {
		return dir, nil
	}
	if err = os.RemoveAll(dir); err == nil {
		err = fletch.Unpack(dir)
	}
	if err != nil {
		return "", fmt.Errorf("unpack fletch's sources: %w", err)
	}
	return dir, nil
}

// isIntact tells whether a directory has this program's sources.
func isIntact(dir string) bool {
	have, err := hashes(dir, plugins.Shared())
	if err != nil || !maps.Equal(have, plugins.Shared()) {
		return false
	}
	for _, name := range []string{"go.mod", "go.sum"} {
		want, wantErr := fletch.Sources.ReadFile(name)
		text, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil || wantErr != nil || !bytes.Equal(text, want) {
			return false
		}
	}
	return true
}

// hashes returns the hashes of packages as they are in a directory of Fletch's sources.
func hashes(dir string, packages map[string]string) (map[string]string, error) {
	found := make(map[string]string, len(packages))
	root := os.DirFS(dir)
	for path := range packages {
		hash, err := plugins.Hash(root, path)
		if err != nil {
			return nil, fmt.Errorf("read the sources of %s in %s: %w", path, dir, err)
		}
		found[path] = hash
	}
	return found, nil
}
