package harness

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// BuildFletch builds the command fletch into a file. It has go run copy the program, because that keeps what it has linked in Go's build
// cache and go build does not: of all packages whose tests need a fletch, one links it.
func BuildFletch(path string, flags ...string) error {
	dir, err := ModuleDir()
	if err != nil {
		return err
	}
	return buildFletch(dir, path, flags...)
}

func buildFletch(sources, path string, flags ...string) error {
	args := slices.Concat([]string{"-C", sources, "run", "-exec=cp", "-ldflags=-s -w"}, flags, []string{"fletch/cmd/fletch", path})
	cmd := exec.Command("go", args...) //nolint:noctx // go test has a deadline
	cmd.Env = append(os.Environ(), "GOGC=400")
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("build fletch: %w\n%s", err, out)
	}
	return nil
}

// ModuleDir returns the root of the repository, also in the tests of its other modules.
func ModuleDir() (string, error) {
	dir, err := exec.Command("go", "list", "-m", "-f", "{{.Dir}}", "fletch").Output() //nolint:noctx // go test has a deadline
	if err != nil {
		return "", fmt.Errorf("find the module fletch: %w", err)
	}
	return strings.TrimSpace(string(dir)), nil
}

// Cache returns the directory in which fletch keeps the jobs that tests have built, as Go's build cache keeps packages. So a job that many
// tests need is linked once, and again when it has changed. fletch removes what was built from packages that are gone.
func Cache() (string, error) {
	dir, err := os.UserCacheDir()
	return filepath.Join(dir, "fletch-tests"), err
}

// CacheEnvironment returns the variables with which a command that has another home directory still uses Go's caches and Cache.
func CacheEnvironment() ([]string, error) {
	cache, err := Cache()
	if err != nil {
		return nil, err
	}
	environment := []string{"XDG_CACHE_HOME=" + cache}
	for _, name := range []string{"GOCACHE", "GOMODCACHE", "GOFLAGS"} {
		out, err := exec.Command("go", "env", name).Output() //nolint:noctx // go test has a deadline
		if err != nil {
			return nil, fmt.Errorf("go env %s: %w", name, err)
		}
		environment = append(environment, name+"="+strings.TrimSpace(string(out)))
	}
	return environment, nil
}
