package main

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/urfave/cli/v2"

	"fletch/client"
	"fletch/cmd/fletch/internal/config"
	"fletch/internal/cluster/dashboard"
)

func jobReportCommand() *cli.Command {
	var to clientSettings
	var out string
	return command(&cli.Command{
		Name: "report", Usage: "save a job's dashboard page as a self-contained HTML file", ArgsUsage: "ID", BashComplete: completeJobs,
		Description: `The file needs no network. It contains the names of the job's files and workers, its frequent keys,
and its logs. ID may also be a journal file (FLETCH_JOURNAL), which needs no cluster.
` + abbreviated,
	}, func(c *cli.Context) error {
		id := c.Args().First()
		if info, missing := os.Stat(id); missing == nil && !info.IsDir() { // a directory may have the name of a job
			f, err := os.Open(id)
			if err != nil {
				return err
			}
			defer f.Close()
			journal := bufio.NewReader(f)
			if begin, _ := journal.Peek(len(journalPrefix)); string(begin) != journalPrefix { //nolint:errcheck // then it is shorter
				return fmt.Errorf("%s is not the journal of a job", id)
			}
			return writeReport(c, cmp.Or(out, strings.TrimSuffix(id, filepath.Ext(id))+".html"), journal)
		}
		return to.withClient(c, func(ctx context.Context, cluster *client.Client) error {
			j, err := findJob(ctx, cluster, id)
			if err != nil {
				return err
			}
			journal, err := cluster.Journal(ctx, j.ID)
			if err != nil {
				return err
			}
			return writeReport(c, cmp.Or(out, j.ID+".html"), bytes.NewReader(journal))
		})
	}, config.Section{Settings: []config.Setting{
		{Name: "output", Short: "o", Usage: "write to `FILE`, or to standard output if it is - (default: ID.html)", Value: config.Text(&out), FlagOnly: true},
	}}, to.section())
}

// journalPrefix is the start of every journal.
const journalPrefix = `{"event":"`

// writeReport writes the page of a job to a file.
func writeReport(c *cli.Context, path string, journal io.Reader) error {
	if path == "-" {
		return dashboard.Report(c.App.Writer, journal)
	}
	f, err := createReport(path)
	if err != nil {
		return err
	}
	err = errors.Join(dashboard.Report(f, journal), f.Chmod(0o644), f.Close())
	if err == nil {
		err = os.Rename(f.Name(), path)
	}
	if err != nil {
		return errors.Join(fmt.Errorf("write the report: %w", err), os.Remove(f.Name()))
	}
	_, err = fmt.Fprintf(c.App.ErrWriter, "wrote %s: open it in a browser\n", path)
	return err
}

// createReport creates the file that becomes the report at path when it is complete.
func createReport(path string) (*os.File, error) {
	if info, missing := os.Stat(path); missing == nil && info.IsDir() {
		return nil, fmt.Errorf("write the report: %s is a directory: name a file, such as %s", path, filepath.Join(path, "job.html"))
	}
	f, err := os.CreateTemp(filepath.Dir(path), ".report-*")
	if failed, ok := errors.AsType[*fs.PathError](err); ok {
		err = failed.Err // without the temporary name
	}
	if err != nil {
		return nil, fmt.Errorf("write the report: %s: %w", path, err)
	}
	return f, nil
}

// checkReport returns an error if no report can be written to path.
func checkReport(path string) error {
	if path == "-" {
		return nil
	}
	f, err := createReport(path)
	if err != nil {
		return err
	}
	return errors.Join(f.Close(), os.Remove(f.Name()))
}
