package suite

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"

	"fletch/bench/contest"
	"fletch/bench/report"
)

// tableWrites copies lineitem with no partitions, with 3 and with about 2,500. The rows of the partitions are mixed in the input. Iceberg's
// data files come from the same code.
func tableWrites(ctx context.Context, c Config) (rows []report.Row, _ error) {
	db, err := newDatabase(ctx, c, tpchWorkload, 1)
	if err != nil {
		return nil, err
	}
	interpreter, err := installTableWriters(ctx, c)
	if err = errors.Join(err, build(ctx, c, c.Module, "./jobs/lineitem")); err != nil {
		return nil, err
	}
	input, script := filepath.Join(db.dir, "lineitem.parquet"), filepath.Join(c.Module, "python", "write_table.py")
	sameTotals := judgeFunc(func(result string) error {
		if out, err := exec.CommandContext(ctx, interpreter, script, "--check", "--input", input, "--output", result).CombinedOutput(); err != nil {
			return fmt.Errorf("%w\n%s", err, out)
		}
		return nil
	})
	for _, by := range []string{"nothing", "l_returnflag", "l_shipdate"} {
		args := inputOutput(input, "--by", by)
		more, err := run(ctx, c, db.name+", lineitem by "+by, 0, sameTotals,
			contest.Contestant{Name: fletch + ", Parquet", Program: c.bin("lineitem"), Args: args},
			contest.Contestant{Name: fletch + ", Delta Lake", Program: c.bin("lineitem"), Args: inputOutput(input, "--by", by, "--delta")},
			contest.Contestant{Name: deltaRS, Program: interpreter, ReportsTime: true, Args: func(output string) []string {
				return append([]string{script}, args(output)...)
			}})
		if rows = append(rows, more...); err != nil {
			return rows, err
		}
	}
	return rows, nil
}

type judgeFunc func(result string) error

func (f judgeFunc) Check(result string) error { return f(result) }
