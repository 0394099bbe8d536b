package suite

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"

	"fletch/bench/contest"
	"fletch/bench/python"
	"fletch/bench/report"
)

// lakeTables compares TPC-H from tables with the same files as plain Parquet. Then it shows what deletes cost in query 6, which does little
// but read. There, the plain file lacks the deleted rows.
func lakeTables(ctx context.Context, c Config) ([]report.Row, error) {
	db, err := newDatabase(ctx, c, tpchWorkload, 1)
	if err != nil {
		return nil, err
	}
	whole, deletes := db.dir+"-tables", db.dir+"-deletes"
	if err := errors.Join(makeTables(ctx, c, "tpch", whole, db.dir), makeTables(ctx, c, "deletes", deletes, db.dir)); err != nil {
		return nil, err
	}
	for _, format := range []string{"parquet", "iceberg", "delta"} {
		program, err := filepath.Abs(c.bin("tpch-" + format))
		if err == nil {
			_, err = goRun(ctx, c.Module, "build", "-tags", format, "-o", program, "./jobs/tpch")
		}
		if err != nil {
			return nil, err
		}
	}
	from := func(name, format, dir string, flags ...string) contest.Contestant {
		return contest.Contestant{Name: fletch + ", " + name, Program: c.bin("tpch-" + format), Args: inputOutput(dir, flags...)}
	}
	rows, err := db.ask(ctx, c, from("Parquet", "parquet", db.dir), from("Iceberg", "iceberg", whole+"/iceberg"), from("Delta Lake", "delta", whole+"/delta"))
	if err != nil {
		return rows, err
	}
	means := db.means(rows)
	for i := 1; i < len(means); i++ {
		means[i].Targets = []report.Target{report.AtMost("time of Parquet", means[i].Seconds/means[0].Seconds, 1.15, "times")}
	}
	rows = append(rows, means...)
	more, err := run(ctx, c, db.name+", Q6 with 1% deleted", 0, &contest.Rows{Header: []string{"revenue"}},
		from("Parquet", "parquet", deletes+"/parquet", "--query=6"),
		from("deletion vector", "delta", deletes+"/vector", "--query=6"),
		from("position deletes", "iceberg", deletes+"/positions", "--query=6"),
		from("equality deletes", "iceberg", deletes+"/equality", "--query=6"))
	for i := 1; i < len(more); i++ {
		more[i].Notes = []string{fmt.Sprintf("%.2f times the time of Parquet", more[i].Seconds/more[0].Seconds)}
	}
	return append(rows, more...), err
}

func installTableWriters(ctx context.Context, c Config) (interpreter string, err error) {
	return python.InstallTables(ctx, filepath.Join(c.Module, "bin", "table-writers"))
}

// makeTables runs make_tables.py, unless dir is complete. A marker says so: Iceberg's paths are absolute, so dir can't be renamed.
func makeTables(ctx context.Context, c Config, work, dir, argument string) error {
	marker := filepath.Join(dir, "complete")
	if _, err := os.Stat(marker); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	interpreter, err := installTableWriters(ctx, c)
	if err = errors.Join(err, os.RemoveAll(dir)); err != nil {
		return err
	}
	fmt.Fprintln(c.Progress, "data", filepath.Base(dir))
	cmd := exec.CommandContext(ctx, interpreter, filepath.Join(c.Module, "python", "make_tables.py"), work, dir, argument)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w\n%s", cmd, err, out)
	}
	return os.WriteFile(marker, nil, 0o644)
}
