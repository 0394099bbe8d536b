package main

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"time"

	"github.com/urfave/cli/v2"

	"fletch/client"
	"fletch/cmd/fletch/internal/build"
	"fletch/cmd/fletch/internal/launch"
	"fletch/cmd/fletch/internal/userdir"
	"fletch/internal/cluster/plugins"
	"fletch/internal/cluster/submit/describe"
)

// staticFlag chooses the form of a built job.
func staticFlag() cli.Flag {
	return &cli.BoolFlag{
		Name:               "static",
		Usage:              "build a static program; --static=false builds a plugin (default: a plugin if possible)",
		DisableDefaultText: true,
	}
}

// formOf returns the form that staticFlag asks for.
func formOf(c *cli.Context) build.Form {
	switch {
	case !c.IsSet("static"):
		return build.PreferPlugin
	case c.Bool("static"):
		return build.Static
	}
	return build.Plugin
}

// builtJob returns the files of the job that the first argument names. If the argument is a package, builtJob builds it for the
// cluster's workers, and locks the files until release, so that the job that is described is the one that is sent. release is
// valid even if there is an error.
func builtJob(ctx context.Context, c *cli.Context, cluster *client.Client, quiet bool) (job *build.Job, release func() error, err error) {
	name, release := c.Args().First(), func() error { return nil }
	switch isBuilt, err := launch.IsBuilt(name); {
	case err != nil:
		return nil, release, err
	case isBuilt && c.IsSet("static"):
		return nil, release, usagef("%s is already built: leave out --static, or name the job's directory", name)
	case isBuilt:
		return launch.Unpack(name)
	}
	config := build.Config{Package: name, Purpose: build.ForThisMachine, Quiet: quiet}
	if !describe.AsksHelp(c.Args().Tail()) {
		config.Purpose, config.Workers = build.ForCluster, workerPlatforms(ctx, cluster)
	}
	return buildPackage(ctx, c, config)
}

// platformsWait is how long a build waits to learn the workers' platforms. It outlasts an election.
const platformsWait = 3 * time.Second

// workerPlatforms returns the platforms of the cluster's workers, or none if it does not answer. The build goes on then,
// because the user should hear about mistakes in the job first. The cluster refuses a job that no worker can run.
func workerPlatforms(ctx context.Context, cluster *client.Client) []string {
	ctx, cancel := context.WithTimeout(ctx, platformsWait)
	defer cancel()
	platforms, _ := cluster.Platforms(ctx) //nolint:errcheck // the submission reports it
	return platforms
}

// buildPackage builds a job's package. It adds the command's flags to the configuration.
func buildPackage(ctx context.Context, c *cli.Context, config build.Config) (job *build.Job, release func() error, err error) {
	release = func() error { return nil }
	at, importPath := config.Package, ""
	if _, err := os.Stat(at); err != nil {
		at, importPath = ".", config.Package
	}
	if at, err = filepath.Abs(at); err != nil {
		return nil, release, err
	}
	dir, err := userdir.LockBuild(ctx, "plugins", at, importPath)
	if err != nil {
		return nil, release, err
	}
	config.Dir, config.Log, config.Form = dir.Dir, c.App.ErrWriter, formOf(c)
	config.Variables, config.HasFiles = variableNames(c), c.IsSet("file")
	if job, err = build.Build(ctx, config); err != nil {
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
