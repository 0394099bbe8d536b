package scaffold

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"golang.org/x/mod/modfile"
	"golang.org/x/mod/semver"

	"fletch"
	"fletch/internal/base/text/terminal"
)

const (
	// sourcesDir is where a project or a module has its copy of Fletch's sources.
	sourcesDir = "third_party/fletch"

	thisVersion    = "v" + fletch.Version
	unknownVersion = "v0.0.0"
)

// copyIn returns the directory of the copy that belongs to a project or a module.
func copyIn(dir string) string { return filepath.Join(dir, sourcesDir) }

// holderOf is the inverse of copyIn. It returns false for a directory with another name, such as a clone of Fletch.
func holderOf(dir string) (holder string, ok bool) {
	return filepath.Dir(filepath.Dir(dir)), strings.HasSuffix(dir, "/"+sourcesDir)
}

// hasFletch reports whether a directory has Fletch's module.
func hasFletch(dir string) bool {
	text, err := os.ReadFile(filepath.Join(dir, "go.mod"))
	return err == nil && modfile.ModulePath(text) == fletchPath
}

var versionConstant = regexp.MustCompile(`(?m)^const Version = "(.*)"`)

// versionIn returns the version of the sources in a directory. It is unknownVersion if they state none.
func versionIn(dir string) string {
	text, err := os.ReadFile(filepath.Join(dir, "version.go"))
	if m := versionConstant.FindSubmatch(text); err == nil && m != nil && semver.IsValid("v"+string(m[1])) {
		return "v" + string(m[1])
	}
	return unknownVersion
}

// replaceCopy writes this program's sources to a directory, in place of what it has.
func replaceCopy(dir string) error {
	if exists(filepath.Join(dir, ".git")) {
		return terminal.Usagef("%s is a git repository, which would be deleted: move it away, "+
			"or name it in go.mod: go mod edit -replace=fletch=%s", shown(dir), relative(workDir(), dir))
	}
	return stageCopy(dir, func(staged string) error {
		if err := os.RemoveAll(dir); err != nil {
			return err
		}
		return os.Rename(staged, dir)
	})
}

// stageCopy writes the sources beside dir, and has publish move them there. So a full disk leaves dir as it was.
func stageCopy(dir string, publish func(staged string) error) error {
	if err := os.MkdirAll(filepath.Dir(dir), 0o777); err != nil {
		return err
	}
	temp, err := os.MkdirTemp(filepath.Dir(dir), ".fletch-")
	if err != nil {
		return err
	}
	staged := filepath.Join(temp, "fletch") // only its owner can read temp itself
	if err = fletch.Unpack(staged); err == nil {
		err = publish(staged)
	}
	return errors.Join(err, os.RemoveAll(temp))
}
