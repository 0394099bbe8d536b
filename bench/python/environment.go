// Package python installs the Python packages that take part in the benchmarks: Polars, DataFusion and Spark, for which
// run.py does the work, and the program tpchgen-cli.
package python

import (
	"bytes"
	"context"
	_ "embed" // the requirements
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"

	"fletch/internal/base/sys/flock"
)

// program is the Python that .python-version names: the latest for which all packages have builds.
const program = "python3.14"

//go:embed requirements.txt
var requirements []byte

//go:embed spark.txt
var sparkRequirements []byte

// Install makes a Python environment with the required packages in a directory, and returns its interpreter. If the
// directory has one with the same Python and requirements, Install keeps it. Processes that install the same environment
// wait for each other.
func Install(ctx context.Context, dir string) (interpreter string, err error) {
	return install(ctx, dir, requirements)
}

// InstallSpark is Install for an environment with Spark.
func InstallSpark(ctx context.Context, dir string) (interpreter string, err error) {
	return install(ctx, dir, sparkRequirements)
}

func install(ctx context.Context, dir string, requirements []byte) (interpreter string, err error) {
	if dir, err = filepath.Abs(dir); err != nil { // Python warns if its path has ".."
		return "", err
	}
	if err := os.MkdirAll(filepath.Dir(dir), 0o755); err != nil {
		return "", err
	}
	lock, err := os.Create(dir + ".lock")
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, lock.Close()) }()
	if err := flock.Wait(ctx, lock); err != nil {
		return "", err
	}
	requirements = fmt.Appendf(nil, "# %s\n%s", program, requirements) // another Python needs a new environment, too
	interpreter = filepath.Join(dir, "bin", "python")
	installed := filepath.Join(dir, "installed.txt") // the requirements, when all are met
	switch content, err := os.ReadFile(installed); {
	case err == nil && bytes.Equal(content, requirements):
		return interpreter, nil
	case err != nil && !errors.Is(err, fs.ErrNotExist):
		return "", err
	}
	if err := os.RemoveAll(dir); err != nil {
		return "", err
	}
	if err := run(ctx, program, "-m", "venv", dir); err != nil {
		return "", fmt.Errorf("put %s, with its module venv, in PATH: %w", program, err)
	}
	required := filepath.Join(dir, "requirements.txt")
	if err := os.WriteFile(required, requirements, 0o600); err != nil {
		return "", err
	}
	if err := run(ctx, interpreter, "-m", "pip", "install", "--quiet", "--disable-pip-version-check", "--requirement", required); err != nil {
		return "", fmt.Errorf("let pip reach a package index that has the packages of %s: %w", required, err)
	}
	return interpreter, os.Rename(required, installed)
}

// run runs a program. Its error contains the program's output.
func run(ctx context.Context, name string, args ...string) error {
	cmd := exec.CommandContext(ctx, name, args...)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w\n%s", cmd, err, out)
	}
	return nil
}
