package main

import (
	"fmt"

	"github.com/urfave/cli/v2"

	"fletch/cmd/fletch/internal/config"
	"fletch/cmd/fletch/internal/inspect"
	"fletch/cmd/fletch/internal/scaffold"
	"fletch/internal/base/text/terminal"
)

func initCommand() *cli.Command {
	how := lookSettings{OtherFiles: true} // the job has --input
	return withHelp(&cli.Command{
		Name:      "init",
		Usage:     "make a directory with a new job",
		ArgsUsage: "[flags] DIR",
		Description: `DIR becomes a Go module with a job, its test, sample data and a README. It takes Fletch from a
copy of its sources in third_party/fletch, at the top of the git repository or beside go.work, which
all jobs there share. Without either, the copy is in DIR. The module is added to go.work, if there
is one.

With --from, the job reads that input, with the type that fletch schema --go prints. None of its
records is copied: the test has made-up ones.

Examples:
  fletch init traffic
  cd traffic && go test ./... && fletch run . --input data --output /tmp/traffic
  fletch init orders --from 's3://shop/orders/*.parquet'`,
		Flags: append([]cli.Flag{
			&cli.StringFlag{Name: "module", Usage: "name the module `NAME` (default: the directory's name)"},
			&cli.StringFlag{Name: "from", Usage: "make a job that reads the file, directory, glob or table `PATH`"},
		}, how.section().Flags()...),
		Action: func(c *cli.Context) error { return initJob(c, &how) },
	})
}

func initJob(c *cli.Context, how *lookSettings) error {
	if err := arguments(c, 1); err != nil {
		return err
	}
	dir := c.Args().First()
	if dir == "" {
		return usagef("the directory is missing: name a new one, as in fletch init ../myjob")
	}
	if c.IsSet("from") {
		return initFrom(c, dir, how)
	}
	for _, s := range how.section().Settings {
		if c.IsSet(s.Name) {
			return usagef("--%s describes the input of --from, which is missing", s.Name)
		}
	}
	ctx, stop := interruptible(c)
	defer stop()
	job, err := scaffold.Job(ctx, dir, c.String("module"), nil)
	if err == nil {
		printNotes(c, job.Notes)
		fmt.Fprintf(c.App.ErrWriter, "%s now contains a job. Its README.md describes the next steps:\n\n"+
			"  cd %s\n  go test ./...\n  fletch run . --input data --output /tmp/%s\n", dir, dir, job.Name)
	}
	return err
}

// initFrom makes a job for an input.
func initFrom(c *cli.Context, dir string, how *lookSettings) error {
	if err := config.Read(c, sections(), how.section()); err != nil {
		return err
	}
	if inspect.IsPipe(c.String("from")) {
		return usagef("the new job needs an input that it can read again: give --from a file, a directory or a glob")
	}
	ctx, stop := interruptible(c)
	defer stop()
	in, err := how.open(ctx, c, c.String("from"))
	if err != nil {
		return err
	}
	if in.Format == inspect.Checkpoint {
		return usagef("%s is a checkpoint, which only its own job can read: give --from an input or an output", in.Pattern)
	}
	job, err := scaffold.Job(ctx, dir, c.String("module"), in)
	if err != nil {
		return err
	}
	printNotes(c, in.Notes())
	printNotes(c, job.Notes)
	fmt.Fprintf(c.App.ErrWriter, "%s now contains a job that reads %s. No records were copied: its test has made-up ones.\n%s\n\n"+
		"  cd %[1]s\n  go test ./...\n  fletch run .%[4]s --output /tmp/%[5]s\n", dir, terminal.Line(in.Pattern), in.Basis(), scaffold.InputFlag(in), job.Name)
	return nil
}
