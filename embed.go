// Package fletch carries the sources of its own packages that run a job: what a job links, and the program that opens its plugin.
// So the command fletch builds jobs on machines without a copy of Fletch's repository. This package is not an API.
package fletch

import (
	"embed"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"
)

// Sources holds the directories of these packages, with go.mod, go.sum and the licence. Patterns can't leave out tests
// and their data, so whatever reads Sources skips them.
//
//go:embed go.mod go.sum LICENSE embed.go version.go
//go:embed client connector engine fault format local report shuffle storage
//go:embed internal/base internal/driver internal/cluster/api internal/cluster/plugins internal/cluster/submit
//go:embed master/schedule master/state worker/attempt worker/executor worker/internal cmd/executor/*.go cmd/internal
var Sources embed.FS

// Dir returns the directory that the sources were compiled in; none if the build left it out, as -trimpath does.
func Dir() (dir string, ok bool) {
	_, file, _, ok := runtime.Caller(0)
	return filepath.Dir(file), ok && filepath.IsAbs(file)
}

// Unpack writes the sources to a directory as a Go module, with the licence and without tests. It makes the directory
// if necessary, and replaces files that exist.
func Unpack(dir string) error {
	return fs.WalkDir(Sources, ".", func(name string, d fs.DirEntry, err error) error {
		target := filepath.Join(dir, name)
		switch {
		case err != nil:
			return err
		case d.Name() == "testdata":
			return fs.SkipDir
		case d.IsDir():
			return os.MkdirAll(target, 0o755)
		case !isSource(name) && name != "LICENSE":
			return nil
		}
		text, err := Sources.ReadFile(name)
		if err != nil {
			return err
		}
		return os.WriteFile(target, text, 0o644)
	})
}

// isSource reports whether go build reads a file.
func isSource(name string) bool {
	switch filepath.Ext(name) {
	case ".go":
		return !strings.HasSuffix(name, "_test.go")
	case ".s":
		return true
	}
	return name == "go.mod" || name == "go.sum"
}
