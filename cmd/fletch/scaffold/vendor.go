package scaffold

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"golang.org/x/mod/modfile"

	"fletch"
	"fletch/internal/text/terminal"
	"fletch/plugins/source"
)

// sourcesDir is where a job's module has Fletch's sources.
const sourcesDir = "third_party/fletch"

// copySources writes Fletch's sources into a module's directory. They replace those of another version.
func copySources(dir string) error {
	target := filepath.Join(dir, filepath.FromSlash(sourcesDir))
	if _, err := os.Stat(filepath.Join(target, ".git")); err == nil {
		return terminal.Usagef("%s is a git repository, which would be deleted: move it away, or name it in go.mod: go mod edit -replace=fletch=./%s", sourcesDir, sourcesDir)
	}
	parent := filepath.Dir(target)
	if err := os.MkdirAll(parent, 0o777); err != nil {
		return err
	}
	temp, err := os.MkdirTemp(parent, ".fletch-")
	if err != nil {
		return err
	}
	err = os.Chmod(temp, 0o755)
	if err == nil {
		err = fletch.Unpack(temp)
	}
	if err == nil {
		err = os.RemoveAll(target)
	}
	if err == nil {
		err = os.Rename(temp, target)
	}
	if err != nil {
		return errors.Join(err, os.RemoveAll(temp))
	}
	return nil
}

// Vendor copies Fletch's sources into the module of the current directory, and makes its go.mod take Fletch from there. It returns
// the directory of the sources.
func Vendor(ctx context.Context) (string, error) {
	tool, err := source.FindTool()
	if err != nil {
		return "", err
	}
	tool.Env = []string{"GOWORK=off", "GOFLAGS=-mod=mod"}
	out, err := tool.Run(ctx, "", "env", "GOMOD")
	if err != nil {
		return "", err
	}
	file := string(out[:max(len(out)-1, 0)])
	if file == "" || file == os.DevNull {
		return "", terminal.Usagef("there is no go.mod here: run the command in the directory of a job, or make one with fletch init")
	}
	text, err := os.ReadFile(file)
	if err != nil {
		return "", err
	}
	mod, err := modfile.Parse(file, text, nil)
	if err != nil {
		return "", terminal.Usagef("%w", err)
	}
	if mod.Module != nil && mod.Module.Mod.Path == "fletch" {
		return "", terminal.Usagef("this is Fletch's own module, which needs no copy of its sources")
	}
	dir := filepath.Dir(file)
	if err := copySources(dir); err != nil {
		return "", fmt.Errorf("copy fletch's sources: %w", err)
	}
	for _, r := range mod.Replace {
		if r.Old.Path == "fletch" {
			err = errors.Join(err, mod.DropReplace(r.Old.Path, r.Old.Version))
		}
	}
	err = errors.Join(err, mod.AddRequire("fletch", "v0.0.0"), mod.AddReplace("fletch", "", "./"+sourcesDir, ""))
	if err != nil {
		return "", err
	}
	mod.Cleanup()
	if text, err = mod.Format(); err != nil {
		return "", err
	}
	if err := os.WriteFile(file, text, 0o666); err != nil {
		return "", err
	}
	if _, err := tool.Run(ctx, dir, "mod", "tidy"); err != nil {
		return "", fmt.Errorf("fletch's sources are in %s, but go mod tidy failed: %w", sourcesDir, err)
	}
	return sourcesDir, nil
}
