package suite

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"fletch/bench/contest"
)

// prepareBase builds an entrant's job with Fletch as it was at the commit c.Base. It takes today's source of the job.
// If that does not compile there, it takes the commit's own.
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
	todayErr := buildAs(ctx, contestant.Program, c.Module, e.command, "-tags="+e.tags, "-mod=mod", "-modfile="+modFile)
	if todayErr == nil {
		return contestant, nil
	}
	fmt.Fprintf(c.Progress, "%s does not compile with %s, which runs its own version of the job\n", e.command, c.Base)
	if err := buildAs(ctx, contestant.Program, filepath.Join(dir, "bench"), e.command, "-tags="+e.tags); err != nil {
		return contestant, errors.Join(todayErr, err)
	}
	return contestant, nil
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
