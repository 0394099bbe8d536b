package main

import (
	"context"
	"errors"
	"os"
	"path/filepath"

	"github.com/urfave/cli/v2"

	"fletch/cmd/fletch/launch"
	"fletch/cmd/fletch/userdir"
	"fletch/plugins"
	"fletch/plugins/build"
)

// builtJob returns the plugin of the job that the first argument names, and the program that opens it. If the argument is a package,
// builtJob builds it, and locks the files until release, so that the plugin that is described is the one that is sent. release is
// valid even if there is an error.
func builtJob(ctx context.Context, c *cli.Context, quiet bool) (job *build.Job, release func() error, err error) {
	name, release := c.Args().First(), func() error { return nil }
	switch isPlugin, err := launch.IsPlugin(name); {
	case err != nil:
		return nil, release, err
	case isPlugin:
		return launch.Unpack(name)
	}
	return buildPackage(ctx, c, name, quiet)
}

// buildPackage builds a job's package.
func buildPackage(ctx context.Context, c *cli.Context, name string, quiet bool) (job *build.Job, release func() error, err error) {
	release = func() error { return nil }
	at, importPath := name, ""
	if _, err := os.Stat(name); err != nil {
		at, importPath = ".", name
	}
	if at, err = filepath.Abs(at); err != nil {
		return nil, release, err
	}
	dir, err := userdir.LockBuild(ctx, "plugins", at, importPath)
	if err != nil {
		return nil, release, err
	}
	job, err = build.Build(ctx, build.Config{
		Package:    name,
		Dir:        dir.Dir,
		Log:        c.App.ErrWriter,
		Quiet:      quiet,
		Variables:  variableNames(c),
		HasFiles:   c.IsSet("file"),
		OpenedHere: c.Command.Name != "build",
	})
	if err != nil {
		return nil, dir.Unlock, err
	}
	// What the next build needs stays.
	return job, func() error { return errors.Join(os.Remove(job.Plugin), dir.Unlock()) }, nil
}

// programSum returns the SHA-256 of the program that opens a job's plugin.
func programSum(job *build.Job) (sum string, err error) {
	switch {
	case job.ProgramSum != "":
		return job.ProgramSum, nil
	case job.Program == plugins.ThisFile:
		return userdir.ProgramSum(job.Program)
	}
	sum, _, err = plugins.Sum(job.Program)
	return sum, err
}
