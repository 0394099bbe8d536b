package suite

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"fletch/bench/contest"
	"fletch/bench/report"
	"fletch/test/servers"
)

const psql = "psql"

// tableShape is a table that the job postgres knows.
type tableShape struct {
	header []string
	values string  // of row i, in SQL
	rows   float64 // at the standard size
	flags  []string
}

var tableShapes = []tableShape{
	{header: []string{"id", "name"}, values: "i::bigint, 'customer ' || i", rows: 3e6},
	{
		header: []string{"id", "name", "quantity", "price", "day", "note"}, rows: 1e6, flags: []string{"--wide"},
		values: "i::bigint, 'customer ' || i, i % 50, (i % 100000 / 100.0)::numeric(12, 2), date '2020-01-01' + i % 2000, md5(i::text)",
	},
}

// postgres compares the connector with psql's \copy, between a table and a CSV file. The server shares the cores.
func postgres(ctx context.Context, c Config) (rows []report.Row, err error) {
	if err := errors.Join(build(ctx, c, c.Module, "./jobs/postgres"), os.MkdirAll(c.data(), 0o755)); err != nil {
		return nil, err
	}
	server, err := servers.StartPostgres(ctx)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, server.Close()) }()
	for _, shape := range tableShapes {
		more, err := copies{c, server, shape}.measure(ctx)
		if rows = append(rows, more...); err != nil {
			return rows, err
		}
	}
	return rows, nil
}

// copies are the contests for one shape of table.
type copies struct {
	Config
	server *servers.PostgresServer
	tableShape
}

func (c copies) measure(ctx context.Context) (rows []report.Row, err error) {
	file, err := filepath.Abs(filepath.Join(c.data(), "table.csv"))
	if err != nil {
		return nil, err
	}
	n := c.scaled(c.rows)
	_, err = c.server.SQL(ctx, "DROP TABLE IF EXISTS source, plain, keyed",
		fmt.Sprintf("CREATE TABLE source (%s) AS SELECT %s FROM generate_series(1, %d) i", strings.Join(c.header, ", "), c.values, n),
		"CREATE TABLE plain (LIKE source)", "CREATE TABLE keyed (LIKE source, PRIMARY KEY (id))", "VACUUM ANALYZE source", "CHECKPOINT")
	if err != nil {
		return nil, err
	}
	export := c.contestants("source", "TO", "")[0]
	cmd := exec.CommandContext(ctx, export.Program, export.Args(file)...)
	cmd.Env = export.Env
	if out, err := cmd.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("%s: %w\n%s", cmd, err, out)
	}
	defer func() { err = errors.Join(err, os.Remove(file)) }()
	info, err := os.Stat(file)
	if err != nil {
		return nil, err
	}
	what := fmt.Sprintf("%s rows of %d columns", count(n), len(c.header))
	if rows, err = run(ctx, c.Config, "read "+what, info.Size(), &contest.Rows{Header: c.header}, c.contestants("source", "TO", "")...); err != nil {
		return nil, err
	}
	rows[1].Targets = []report.Target{report.AtLeast("speed of "+psql, rows[1].Speed[psql], 1, "times")}
	for _, to := range []struct{ table, about string }{{"plain", ""}, {"keyed", ", primary key"}} {
		judge := &loaded{sql: func(statements ...string) (string, error) { return c.server.SQL(ctx, statements...) }, table: to.table}
		more, err := run(ctx, c.Config, "write "+what+to.about, info.Size(), judge, c.contestants(to.table, "FROM", file)...)
		if err != nil {
			return rows, err
		}
		more[1].Targets = []report.Target{report.AtMost("time of "+psql, 1/more[1].Speed[psql], 2, "times")}
		rows = append(rows, more...)
	}
	for i := range rows {
		rows[i].CoreRate = 0 // it would leave out the server's share
	}
	return rows, nil
}

// contestants returns psql and Fletch. They copy a table TO their output, or FROM an input.
func (c copies) contestants(table, direction, input string) []contest.Contestant {
	url, env := c.server.URL("postgres"), []string{"PGPASSWORD=" + c.server.Password}
	return []contest.Contestant{
		{Name: psql, Program: c.server.Psql(), Env: env, Args: func(output string) []string {
			return []string{"--no-psqlrc", "--quiet", url, "--command", fmt.Sprintf(`\copy %s %s '%s' (FORMAT csv, HEADER)`, table, direction, cmp.Or(input, output))}
		}},
		{Name: fletch, Program: c.bin("postgres"), Env: env, Args: func(output string) []string {
			return append([]string{"--url", url, "--table", table, "--input", input, "--output", output}, c.flags...)
		}},
	}
}

// loaded is a judge for a table that must have the rows of the table source. It empties the table for the next run.
type loaded struct {
	sql         func(...string) (string, error)
	table, want string
}

func (l *loaded) Check(string) (err error) {
	const digest = "SELECT count(*), sum(hashtext(t::text)) FROM %s t"
	if l.want == "" {
		if l.want, err = l.sql(fmt.Sprintf(digest, "source")); err != nil {
			return err
		}
	}
	got, err := l.sql(fmt.Sprintf(digest, l.table), "TRUNCATE "+l.table, "CHECKPOINT")
	if err == nil && got != l.want {
		return fmt.Errorf("the table's count and checksum are %s, want %s", got, l.want)
	}
	return err
}
