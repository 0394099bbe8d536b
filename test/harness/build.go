package harness

import (
	"fmt"
	"os/exec"
	"strings"

	"fletch/test/gobuild"
)

// BuildFletch builds the command fletch into a file.
func BuildFletch(path string, flags ...string) error {
	dir, err := ModuleDir()
	if err != nil {
		return err
	}
	return gobuild.Program(dir, "fletch/cmd/fletch", path, flags...)
}

// ModuleDir returns the root of the repository, also in the tests of its other modules.
func ModuleDir() (string, error) {
	dir, err := exec.Command("go", "list", "-m", "-f", "{{.Dir}}", "fletch").Output() //nolint:noctx // go test has a deadline
	if err != nil {
		return "", fmt.Errorf("find the module fletch: %w", err)
	}
	return strings.TrimSpace(string(dir)), nil
}

// CacheEnvironment returns the variables with which a command that has another home directory still uses Go's caches.
// They also make fletch keep its jobs in the tests' cache, so a job that many tests need is linked once.
func CacheEnvironment() ([]string, error) {
	cache, err := gobuild.Cache()
	if err != nil {
		return nil, err
	}
	environment := []string{"XDG_CACHE_HOME=" + cache}
	for _, name := range []string{"GOCACHE", "GOMODCACHE", "GOFLAGS", "GOROOT"} {
		out, err := exec.Command("go", "env", name).Output() //nolint:noctx // go test has a deadline
		if err != nil {
			return nil, fmt.Errorf("go env %s: %w", name, err)
		}
		environment = append(environment, name+"="+strings.TrimSpace(string(out)))
	}
	return environment, nil
}
