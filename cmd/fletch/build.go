package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/urfave/cli/v2"

	"fletch/cmd/fletch/internal/build"
	"fletch/internal/base/sys/durable"
	"fletch/internal/cluster/plugins"
)

func buildCommand() *cli.Command {
	return withHelp(&cli.Command{
		Name:      "build",
		Usage:     "build a job as a plugin or a static program",
		ArgsUsage: "JOB -o FILE.so",
		Description: `JOB is the directory of a job's package, in fletch's module or in a separate one (fletch init
makes one). FILE.so contains all that runs the job: fletch run FILE.so
runs it on this machine, fletch submit FILE.so on a cluster, also one of another version.

The file is a plugin, unless there is no C compiler, this machine is not Linux, GOARCH names another
architecture, or the module is vendored. Then it is a static program for Linux, which also runs by
itself. With --static it is always one, and may have any name.

Examples:
  fletch build ./examples/wordcount -o wordcount.so
  GOARCH=arm64 fletch build --static ./examples/wordcount -o wordcount`,
		Flags: []cli.Flag{
			&cli.StringFlag{Name: "output", Aliases: []string{"o"}, Usage: "write the job to `FILE.so`"},
			staticFlag(),
			&cli.BoolFlag{Name: "json", Usage: "print the file's size and SHA-256 as JSON", DisableDefaultText: true},
		},
		Action: buildJob,
	})
}

func buildJob(c *cli.Context) error {
	if err := arguments(c, 1); err != nil {
		return err
	}
	pkg, out := c.Args().First(), c.String("output")
	switch {
	case pkg == "":
		return usagef("the job is missing: name its directory, as in fletch build ./examples/wordcount -o wordcount.so")
	case out == "":
		return usagef("the output is missing: name the plugin's file, as in fletch build %s -o job.so", pkg)
	case !strings.HasSuffix(out, ".so") && formOf(c) != build.Static:
		return usagef("-o %s: the name of a plugin must end in .so; with --static, the file may have any name", out)
	}
	ctx, stop := interruptible(c)
	defer stop()
	if info, err := os.Stat(out); err == nil && !info.Mode().IsRegular() {
		return usagef("%s is not a regular file: name the plugin's file, such as job.so", out)
	}
	job, release, err := buildPackage(ctx, c, build.Config{Package: pkg, Purpose: build.ForFile})
	if err == nil {
		err = pack(job, out)
	}
	err = errors.Join(err, release())
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if err != nil || !c.Bool("json") {
		return err
	}
	sum, size, err := plugins.Sum(out)
	if err != nil {
		return err
	}
	return printJSON(c.App.Writer, buildJSON{File: out, Bytes: size, SHA256: sum})
}

// buildJSON is what fletch build --json prints.
type buildJSON struct {
	File   string `json:"file"`
	Bytes  int64  `json:"bytes"`
	SHA256 string `json:"sha256"`
}

// pack writes a built job to a file, which appears only when it is complete.
func pack(job *build.Job, path string) error {
	f, err := os.CreateTemp(filepath.Dir(path), ".fletch-build-")
	if err != nil {
		return fmt.Errorf("make a temporary file next to %s: %w", path, err)
	}
	if job.Static {
		err = plugins.PackStatic(f, job.Plugin, job.Program)
	} else {
		err = plugins.Pack(f, job.Plugin, job.Program)
	}
	if err == nil {
		err = f.Chmod(0o755)
	}
	if err == nil {
		err = f.Sync()
	}
	if err = errors.Join(err, f.Close()); err == nil {
		err = os.Rename(f.Name(), path)
	}
	if err != nil {
		return errors.Join(fmt.Errorf("write %s: %w", path, err), os.Remove(f.Name()))
	}
	return durable.SyncDir(filepath.Dir(path))
}
