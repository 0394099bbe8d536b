package main

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"fletch/cmd/fletch/internal/build"
	"fletch/cmd/fletch/internal/launch"
	"fletch/internal/base/auth/mask"
	"fletch/internal/cluster/submit/describe"
	"fletch/internal/driver/rerun"
	"fletch/local"
)

func runCommand() *cli.Command {
	c := withHelp(&cli.Command{
		Name:      "run",
		Usage:     "run a job on this machine",
		ArgsUsage: "[flags] " + jobArguments,
		Description: `JOB is the directory of a job's package, or a file that fletch build made. A package is
built first. The job runs in a separate process. Flags before JOB are those of Fletch, listed
below. Flags after JOB are those of the job; fletch run JOB --help lists them.

Each flag of Fletch can also be set by a variable: FLETCH_MAX_LINE for --max-line. Progress
and errors go to standard error. The exit code is 0 if the job succeeded, 1 if it failed, 2 if
the command line is wrong, 130 if the job was interrupted, and 141 if its output was a pipe
that the reader closed. As an input or output of the job, - is standard input or output.

Example:
  fletch run ./examples/wordcount --input 'books/*.txt' --output counts`,
		Action: runJob,
	})
	for _, s := range local.Settings {
		if s.Switch {
			c.Flags = append(c.Flags, &cli.BoolFlag{Name: s.Flag, Usage: s.Usage, DisableDefaultText: true})
		} else {
			c.Flags = append(c.Flags, &cli.StringFlag{Name: s.Flag, Usage: s.Usage})
		}
	}
	c.Flags = append(c.Flags, &cli.StringFlag{Name: "report", Usage: "write a page about the job to `FILE` when it has ended [$" + reportEnv + "]"})
	c.Flags = append(c.Flags, environmentFlags()...)
	return c
}

const reportEnv = "FLETCH_REPORT"

func runJob(c *cli.Context) error {
	if !c.Args().Present() {
		return usagef("the job is missing: name its directory, as in fletch run ./examples/wordcount\n\nsee fletch run --help")
	}
	config, err := launchConfig(c, c.Args().Slice())
	if err != nil {
		return err
	}
	if err := rerun.CheckRepair(config.Local.RunID, config.Local.Redo, config.Local.Rebuild); err != nil {
		return usagef("%w", err)
	}
	checkWritten := func() {}
	if path := config.Local.Profile; path != "" && !config.Local.Explain && !describe.AsksHelp(config.Args) {
		if err := checkProfile(path); err != nil {
			return err
		}
		checkWritten = watchProfile(path, c.App.ErrWriter)
	}
	remove, err := linkStores(c, &config)
	if err != nil {
		return errors.Join(err, remove())
	}
	hint := ""
	config.Resumable = func(dir string) { hint = resumeHint(c, config.Local.RunID, dir) }
	code, err := runWithReport(c, config)
	checkWritten()
	err = errors.Join(err, remove())
	if err == nil && code != local.ExitDone {
		fmt.Fprint(c.App.ErrWriter, hint)
		return exitCode(code)
	}
	if err != nil && hint != "" {
		return fmt.Errorf("%w\n%s", err, strings.TrimSuffix(hint, "\n"))
	}
	return err
}

// launchConfig returns the settings for a job, which args has with its arguments.
func launchConfig(c *cli.Context, args []string) (launch.Config, error) {
	env, err := environmentOf(c)
	if err != nil {
		return launch.Config{}, err
	}
	config := launch.Config{Job: args[0], Args: args[1:], Env: env.process(), Stderr: c.App.ErrWriter}
	config.Mask = mask.New(env.secrets)
	err = settings(c, &config)
	return config, err
}

// runWithReport runs the job, and writes a page about it if --report is set.
func runWithReport(c *cli.Context, config launch.Config) (code int, err error) {
	path := cmp.Or(c.String("report"), os.Getenv(reportEnv))
	if path == "" || config.Local.Explain || describe.AsksHelp(config.Args) {
		return launch.Run(c.Context, config)
	}
	if err := checkReport(path); err != nil {
		return 0, err
	}
	config.Env = append(config.Env, reportEnv+"="+path) // a job refuses to share standard output with the report
	journal := config.Local.Journal
	if journal == "" {
		f, err := os.CreateTemp("", "fletch-journal-")
		if err != nil {
			return 0, fmt.Errorf("%w: set TMPDIR to a writable directory", err)
		}
		journal = f.Name()
		config.Env = append(config.Env, "FLETCH_JOURNAL="+journal)
		defer func() { err = errors.Join(err, os.Remove(journal)) }()
		if err := f.Close(); err != nil {
			return 0, err
		}
	}
	var old time.Time // the file's modification time before the run
	if info, missing := os.Stat(journal); missing == nil {
		old = info.ModTime()
	}
	code, err = launch.Run(c.Context, config)
	f, missing := os.Open(journal)
	if missing != nil {
		return code, errors.Join(err, missing)
	}
	defer f.Close()
	if info, unknown := f.Stat(); unknown == nil && (info.Size() == 0 || info.ModTime().Equal(old)) {
		if err == nil && code == local.ExitDone {
			err = errors.New("there is no report: the job has run nothing")
		}
		return code, err // it did not start
	}
	return code, errors.Join(err, writeReport(c, path, f))
}

// fletch links the clients for object stores and web servers. A job's binary does not, because they would make it larger and slower to
// build. So if its arguments contain such a URL, fletch run builds it as fletch build does, which adds the clients.
var (
	storeURL  = regexp.MustCompile(`(^|[^a-z0-9+.-])(s3|gs|az)://`)
	remoteURL = regexp.MustCompile(`(^|[^a-z0-9+.-])(s3|gs|az|https?)://`)
)

// linkStores replaces such a job by the built file, which remove deletes. Call remove even after an error.
func linkStores(c *cli.Context, config *launch.Config) (remove func() error, _ error) {
	names := append(slices.Clip(config.Args), config.Local.Checkpoints)
	isBuilt, err := launch.IsBuilt(config.Job)
	if err != nil || isBuilt || !slices.ContainsFunc(names, remoteURL.MatchString) && !namesRemoteTable(config.Job) {
		return func() error { return nil }, err
	}
	file, remove, err := buildTemporary(c, config.Job, config.Local.Quiet)
	switch {
	case err == nil:
		config.Job = file
	case slices.ContainsFunc(names, storeURL.MatchString) || c.Err() != nil:
		return remove, err
	default: // the job may do something else with a web address, and then runs as a program
	}
	return remove, nil
}

var remoteTable = regexp.MustCompile(`(?s)"fletch/format/(iceberg|delta)".*(\.Catalog\(|iceberg\.Write\(|"(s3|gs|az)://)`)

// namesRemoteTable reports whether the code in a job's directory reads a table in a catalog or a store, which no argument need reveal.
func namesRemoteTable(dir string) bool {
	files, err := os.ReadDir(dir)
	return err == nil && slices.ContainsFunc(files, func(f os.DirEntry) bool {
		if !strings.HasSuffix(f.Name(), ".go") {
			return false
		}
		code, err := os.ReadFile(filepath.Join(dir, f.Name()))
		return err == nil && remoteTable.Match(code)
	})
}

// buildTemporary builds a job in a temporary directory, which remove deletes. Call remove even after an error.
func buildTemporary(c *cli.Context, job string, quiet bool) (file string, remove func() error, err error) {
	remove = func() error { return nil }
	dir, err := os.MkdirTemp("", "fletch-job-")
	if err != nil {
		return "", remove, fmt.Errorf("%w: set TMPDIR to a writable directory", err)
	}
	remove = func() error { return os.RemoveAll(dir) }
	ctx, stop := interruptible(c)
	defer stop()
	built, release, err := buildPackage(ctx, c, build.Config{Package: job, Purpose: build.ForThisMachine, Quiet: quiet})
	if err == nil {
		file = filepath.Join(dir, filepath.Base(built.Plugin))
		err = pack(built, file)
	}
	return file, remove, errors.Join(err, release())
}

// checkID refuses an empty --id, which usually comes from a variable that is not set.
func checkID(c *cli.Context) error {
	if c.IsSet("id") && c.String("id") == "" {
		return usagef("--id is empty: give the run a name, or leave out the flag")
	}
	return nil
}

// settings reads each setting from its flag, or else from its variable.
func settings(c *cli.Context, config *launch.Config) error {
	errs := []error{checkID(c)}
	for _, s := range local.Settings {
		value, source := os.Getenv(s.Env), s.Env+"="
		if c.IsSet(s.Flag) {
			value, source = c.String(s.Flag), "--"+s.Flag+" "
			if s.Switch {
				value = strconv.FormatBool(c.Bool(s.Flag))
			}
			config.Env = append(config.Env, s.Env+"="+value)
		}
		if err := s.Set(&config.Local, value); err != nil {
			errs = append(errs, usagef("%s%s: %w", source, value, err))
		}
	}
	return errors.Join(errs...)
}
