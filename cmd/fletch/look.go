package main

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"

	"github.com/urfave/cli/v2"
	"golang.org/x/term"

	"fletch/cmd/fletch/internal/config"
	"fletch/cmd/fletch/internal/inspect"
	"fletch/internal/base/text/terminal"
)

const pathHelp = `PATH is a file, a directory or a glob in quotes, on a disk or in a store. It may be a pipe,
such as - for standard input, of which only the beginning is read. It may also be a table:
a Delta Lake or Iceberg directory, a metadata file, or a name in --catalog. The format and its
options are detected from the content and the name. A note states each guess that drops or
changes data, and the flag that overrides it.`

func schemaCommand() *cli.Command {
	var how lookSettings
	var out output
	var asGo bool
	return command(&cli.Command{Name: "schema", Usage: "show the columns, types, rows and size of an input", ArgsUsage: "PATH",
		Description: pathHelp + ` The types of CSV and JSON are inferred
from a sample.

Example:
  fletch schema --go 'sales/**/*.parquet'`,
	}, func(c *cli.Context) error {
		if asGo && out.json && c.IsSet("json") {
			return usagef("--go and --json exclude each other: the JSON has the Go code as its member \"go\"")
		}
		ctx, stop := interruptible(c)
		defer stop()
		in, err := how.open(ctx, c, c.Args().First())
		if err != nil {
			return err
		}
		source, err := in.Source()
		if err != nil {
			return err
		}
		read := source.Read(strconv.Quote(in.JobPattern()))
		switch {
		case asGo && read == "":
			_, err = io.WriteString(c.App.Writer, source.Code(in.Notes()))
		case asGo:
			_, err = io.WriteString(c.App.Writer, source.Code(in.Notes())+"\n// records := "+read+"\n")
		case out.json:
			err = printJSON(c.App.Writer, schemaJSON{
				Format: in.Format, Files: in.Files, Bytes: in.Bytes, Rows: in.Rows, Estimated: in.Estimated, Columns: source.Fields,
				Go: source.Types, Read: read, Notes: in.Notes(), Snapshot: in.Snapshot,
			})
		default:
			_, err = io.WriteString(c.App.Writer, source.Summary(read))
		}
		return err
	}, config.Section{Settings: []config.Setting{
		{Name: "go", Usage: "print a Go type for the records, and the call that reads them", Value: config.Switch(&asGo), FlagOnly: true},
	}}, out.section(), how.checkpointSection(), how.section())
}

// schemaJSON is what fletch schema --json prints.
type schemaJSON struct {
	Format    string          `json:"format"`
	Files     int             `json:"files"`
	Bytes     int64           `json:"bytes"`
	Rows      int64           `json:"rows"`
	Estimated bool            `json:"rows_estimated"`
	Columns   []inspect.Field `json:"columns"`
	Go        string          `json:"go"`
	Read      string          `json:"read"`
	Notes     []string        `json:"notes"`
	Snapshot  string          `json:"snapshot,omitempty"`
}

func headCommand() *cli.Command {
	how := lookSettings{Records: 10}
	var out output
	return command(&cli.Command{Name: "head", Usage: "show the first records of an input", ArgsUsage: "PATH",
		Description: pathHelp + ` The records are those that a job gets with
the type of fletch schema --go. Long values are cut off; --json prints each record in full,
in one line.

Example:
  fletch head -n 3 s3://shop/orders.csv.gz`,
	}, func(c *cli.Context) error {
		ctx, stop := interruptible(c)
		defer stop()
		in, err := how.open(ctx, c, c.Args().First())
		if err != nil {
			return err
		}
		records, skipped, failed := in.Head(ctx, how.Records)
		w := bufio.NewWriter(c.App.Writer) // Flush returns the error of any write
		screen := 0
		if out.json {
			for _, r := range records {
				fmt.Fprintln(terminal.JSON(w), r.JSON())
			}
		} else if len(records) > 0 || failed == nil {
			screen = screenWidth(c.App.Writer)
			fmt.Fprint(w, in.Table(records, screen))
		}
		if err := w.Flush(); err != nil {
			return err
		}
		printNotes(c, slices.Concat(in.Guesses, in.LeftOut(records, screen), []string{skipped}))
		return failed
	}, config.Section{Settings: []config.Setting{
		{Name: "records", Short: "n", Usage: "show `N` records (default: 10)", Value: config.Count(&how.Records, 0, 1_000_000), FlagOnly: true},
	}}, out.section(), how.checkpointSection(), how.section())
}

func printNotes(c *cli.Context, notes []string) {
	for _, note := range notes {
		if note != "" {
			fmt.Fprintf(c.App.ErrWriter, "note: %s\n", terminal.Line(note))
		}
	}
}

// screenWidth returns the width of a terminal, or zero if w is none.
func screenWidth(w io.Writer) int {
	if f, ok := w.(*os.File); ok {
		if width, _, err := term.GetSize(int(f.Fd())); err == nil {
			return width
		}
	}
	return 0
}
