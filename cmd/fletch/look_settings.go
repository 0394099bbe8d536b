package main

import (
	"context"
	"strings"
	"unicode/utf8"

	"github.com/urfave/cli/v2"

	"fletch/cmd/fletch/internal/config"
	"fletch/cmd/fletch/internal/inspect"
	"fletch/internal/base/text/timetext"
)

// lookSettings override what is detected about an input.
type lookSettings struct {
	inspect.Config
	delimiter, comment, escape, null, recordsAt, asOf string
	skipLines                                         int
}

func (s *lookSettings) section() config.Section {
	settings := []config.Setting{
		{Name: "format", Usage: "read the input as `FORMAT`: " + strings.Join(inspect.Formats, ", "), Value: config.Choice(&s.Format, inspect.Formats...)},
		{Name: "catalog", Usage: "Iceberg: the input is a table, such as sales.orders, of the REST catalog at `URL`", Value: config.Text(&s.Catalog)},
		{Name: "snapshot", Usage: "tables: read `SNAPSHOT`, which is an ID, a version, a branch or a tag", Value: config.Text(&s.Snapshot)},
		{Name: "as-of", Usage: "tables: read the snapshot of `TIME`, such as '2026-05-01 18:00', by default in UTC", Value: config.Text(&s.asOf)},
		{Name: "strings", Usage: "CSV, JSON: keep the text of the `COLUMNS`, such as zip,phone; * is all", Value: config.Text(&s.Strings)},
		{Name: "delimiter", Usage: "CSV: fields are separated by `CHARACTER`; \\t is a tab", Value: config.Text(&s.delimiter)},
		{Name: "quotes", Usage: "CSV: whether quotes enclose fields, `yes|no`", Value: config.Choice(&s.Quotes, "yes", "no")},
		{Name: "escape", Usage: "CSV: in quotes, `CHARACTER` escapes a quote or itself; '' is none", Value: config.Text(&s.escape)},
		{Name: "header", Usage: "CSV: whether the first row has the names of the columns, `yes|no`", Value: config.Choice(&s.Header, "yes", "no")},
		{Name: "skip-lines", Usage: "CSV: the table begins after `N` lines", Value: config.Count(&s.skipLines, 0, 10_000)},
		{Name: "comment", Usage: "CSV: skip the lines that begin with `CHARACTER`; '' is none", Value: config.Text(&s.comment)},
		{Name: "empty-lines", Usage: "CSV: in a file with one column, an empty line is a record", Value: config.Switch(&s.EmptyLines)},
		{Name: "encoding", Usage: "text, CSV or JSON is in `ENCODING`, such as windows-1252 or utf-16le", Value: config.Text(&s.Encoding)},
		{Name: "decimal-mark", Usage: "CSV: the fraction of a number follows `MARK`, a point or a comma", Value: config.Choice(&s.DecimalMark, ".", ",")},
		{Name: "time-layout", Usage: "CSV: dates are in Go's `LAYOUT`, such as 02/01/2006 if the day comes first", Value: config.Text(&s.TimeLayout)},
		{Name: "null", Usage: "CSV: the `WORDS` mean no value, such as NULL,NA; '' is none", Value: config.Text(&s.null)},
		{Name: "records-at", Usage: "JSON: the records are in the array at `NAMES`, such as data.items; . is the top", Value: config.Text(&s.recordsAt)},
	}
	for i := range settings {
		settings[i].FlagOnly = true
	}
	return config.Section{Settings: settings}
}

// checkpointSection has the setting of the commands that also show checkpoints.
func (s *lookSettings) checkpointSection() config.Section {
	return config.Section{Settings: []config.Setting{
		{Name: "checkpoint", Usage: "if PATH is a directory with several checkpoints, show the one with `NAME`", Value: config.Text(&s.Checkpoint), FlagOnly: true},
	}}
}

// open examines an input.
func (s *lookSettings) open(ctx context.Context, c *cli.Context, pattern string) (*inspect.Input, error) {
	if pattern == "" {
		return nil, usagef("%s needs an input: name a file, a directory or a glob", c.Command.HelpName)
	}
	if err := s.complete(c); err != nil {
		return nil, err
	}
	in, err := inspect.Open(ctx, pattern, s.Config)
	if cause := context.Cause(ctx); cause != nil {
		return nil, cause
	}
	return in, err
}

// complete sets the fields of the Config that have another form than their flags, and checks it.
func (s *lookSettings) complete(c *cli.Context) (err error) {
	if d := strings.Replace(s.delimiter, `\t`, "\t", 1); c.IsSet("delimiter") {
		if len(d) != 1 || d[0] >= utf8.RuneSelf || strings.ContainsAny(d, "\"\r\n") {
			return usagef("--delimiter is %q: it must be one ASCII character, but not a quote or a line end", s.delimiter)
		}
		s.Delimiter = d[0]
	}
	if s.Comment, err = characterOf(c, "comment", s.comment); err != nil {
		return err
	}
	// Spark and csvio.Escape take a quote for none, and Go doubles the backslash.
	if s.Escape, err = characterOf(c, "escape", strings.NewReplacer(`"`, "", `\\`, `\`).Replace(s.escape)); err != nil {
		return err
	}
	if c.IsSet("skip-lines") {
		s.SkipLines = &s.skipLines
	}
	if c.IsSet("null") {
		s.Null = strings.FieldsFunc(s.null, func(r rune) bool { return r == ',' })
	}
	if s.recordsAt != "" {
		s.RecordsAt = strings.FieldsFunc(s.recordsAt, func(r rune) bool { return r == '.' })
	}
	if c.IsSet("as-of") {
		at, err := timetext.Parse([]byte(s.asOf))
		if err != nil {
			return usagef("--as-of is %q: give a time such as 2026-05-01, '2026-05-01 18:00' or 2026-05-01T18:00:00+02:00", s.asOf)
		}
		s.AsOf = new(at.UTC())
	}
	if err := s.Validate(); err != nil {
		return usagef("%v", err)
	}
	return nil
}

// characterOf returns the character of a flag, which is zero if the text is empty. It returns nil if the flag is not given.
func characterOf(c *cli.Context, flag, text string) (*byte, error) {
	switch {
	case !c.IsSet(flag):
		return nil, nil
	case text == "":
		return new(byte), nil
	case len(text) > 1 || text[0] <= ' ' || text[0] >= utf8.RuneSelf || text == `"`:
		return nil, usagef("--%s is %q: it must be one ASCII character, but not a quote or a space, or '' for none", flag, text)
	}
	return new(text[0]), nil
}
