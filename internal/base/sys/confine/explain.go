package confine

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"golang.org/x/sys/unix"
)

// Explain adds the cause to an error of a confined program, if its sandbox or container has caused it.
func Explain(err error) error {
	var path *fs.PathError
	if !errors.As(err, &path) {
		return err
	}
	switch {
	case errors.Is(err, unix.EAGAIN) && path.Op == "fork/exec":
		return fmt.Errorf("%w: a job may have %d processes and threads on a worker", err, MaxProcesses)
	case errors.Is(err, unix.EROFS) && filepath.Dir(path.Path) == "/tmp" && !strings.Contains(path.Path, ".fletch-"): // not a staged output
		return fmt.Errorf("%w: a job's temporary files belong in TMPDIR, which os.TempDir returns", err)
	case errors.Is(err, fs.ErrNotExist), errors.Is(err, fs.ErrPermission), errors.Is(err, unix.EROFS):
		if dir := hiddenAbove(path.Path); dir != "" {
			return &deniedError{err, fmt.Sprintf("Fletch hides %s from jobs", dir)}
		}
		if why := explainLandlock(path.Path); why != "" && errors.Is(err, fs.ErrPermission) {
			return &deniedError{err, why}
		}
	}
	return err
}

// deniedError is an error that the sandbox has caused.
type deniedError struct {
	err error
	why string
}

// permissionAdvice matches the advice of package provider for a denied access. No permission overrides the sandbox.
var permissionAdvice = regexp.MustCompile(`: grant the permission[^:]*`)

func (e *deniedError) Error() string {
	return permissionAdvice.ReplaceAllString(e.err.Error(), "") + ": " + e.why
}

func (e *deniedError) Unwrap() error { return e.err }

// hiddenAbove returns the hidden directory that a path is in, or an empty string.
func hiddenAbove(path string) string {
	for dir := filepath.Dir(path); filepath.IsAbs(dir); dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, notice)); err == nil {
			return dir
		}
		if dir == "/" {
			break
		}
	}
	return ""
}
