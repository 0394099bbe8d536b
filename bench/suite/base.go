package suite

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"

	"fletch/bench/contest"
)

// prepareBase builds today's source of an entrant's job with Fletch as it was at the commit c.Base.
func (e entrant) prepareBase(ctx context.Context, c Config) (_ contest.Contestant, err error) {
	contestant := contest.Contestant{Name: base, Program: c.bin(e.program() + "-base"), Args: e.args, Env: e.env}
	dir, err := os.MkdirTemp("", "base-")
	if err != nil {
		return contestant, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	if err := export(ctx, c.Repository, c.Base, dir); err != nil {
		return contestant, err
	}
	modFile, err := modFileFor(ctx, c.Module, dir)
	if err != nil {
		return contestant, err
	}
	err = buildAs(ctx, contestant.Program, c.Module, e.command, "-tags="+e.tags, "-mod=mod", "-modfile="+modFile)
	return contestant, err
}

// export writes the files of a commit into a directory.
func export(ctx context.Context, repository, commit, dir string) error {
	archive := filepath.Join(dir, "commit.tar")
	git := exec.CommandContext(ctx, "git", "-C", repository, "archive", "--output", archive, "--end-of-options", commit)
	if err := runCommand(git); err != nil {
		return err
	}
	return runCommand(exec.CommandContext(ctx, "tar", "-x", "-f", archive, "-C", dir))
}

// modFileFor returns a copy of a module's go.mod that takes Fletch from dir. The copy is in dir.
func modFileFor(ctx context.Context, module, dir string) (string, error) {
	for _, extension := range []string{".mod", ".sum"} {
		content, err := os.ReadFile(filepath.Join(module, "go"+extension))
		if err != nil {
			return "", err
		}
		if err := os.WriteFile(filepath.Join(dir, "today"+extension), content, 0o600); err != nil {
			return "", err
		}
	}
	file := filepath.Join(dir, "today.mod")
	_, err := goRun(ctx, module, "mod", "edit", "-replace=fletch="+dir, file)
	return file, err
}
