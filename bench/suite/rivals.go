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

// rivalEngines are the peers that also run on clusters. Here they run on one machine, like Fletch.
var rivalEngines = []string{spark, daft}

// withRivals ends the names of the rows, so that a table keeps them apart from the same work in other benchmarks.
const withRivals = " with rivals"

// rivals compares Fletch with Spark and Daft. Each has one session for the rounds of a workload, and reports the time of the work
// alone. Fletch is measured as a whole process.
func rivals(ctx context.Context, c Config) ([]report.Row, error) {
	if err := findJava(); err != nil {
		return nil, err
	}
	return inTurn(ctx, c, rivalsCount, rivalsSort, rivalsTPCH)
}

// findJava looks for Java where Spark does.
func findJava() error {
	java := "java"
	if home := os.Getenv("JAVA_HOME"); home != "" {
		java = filepath.Join(home, "bin", java)
	}
	if _, err := exec.LookPath(java); err != nil {
		return fmt.Errorf("install Java 25 for Spark, or set JAVA_HOME: %w", err)
	}
	return nil
}

func rivalsCount(ctx context.Context, c Config) ([]report.Row, error) {
	file, err := text(ctx, c, c.Bytes)
	if err != nil {
		return nil, err
	}
	return againstRivals(ctx, c, "wordcount", file, wordCounters(c, file)[fletch], func(all ...contest.Contestant) ([]report.Row, error) {
		return run(ctx, c, "word count "+size(c.Bytes)+withRivals, c.Bytes, keysAndValues(), all...)
	})
}

func rivalsSort(ctx context.Context, c Config) ([]report.Row, error) {
	c.MemoryBytes = largeMemory
	file, bytes, err := lines(ctx, c, teraBytes/2)
	if err != nil {
		return nil, err
	}
	return againstRivals(ctx, c, "sort", file, lineSorter(c, file), func(all ...contest.Contestant) ([]report.Row, error) {
		return run(ctx, c, "sort "+size(bytes)+withRivals, bytes, &contest.Same{}, all...)
	})
}

// rivalsTPCH has only one round after the warm-up, because Spark takes minutes for it. The mean of 22 queries is steady enough.
func rivalsTPCH(ctx context.Context, c Config) ([]report.Row, error) {
	c.Rounds = 1
	db, err := newDatabase(ctx, c, tpchWorkload, 3)
	if err != nil {
		return nil, err
	}
	if db.dir, err = withoutArrowSchema(ctx, c, db.dir); err != nil {
		return nil, err
	}
	db.name += withRivals
	own := entrant{name: fletch, module: c.Module, command: tpchWorkload.jobs[0].command, args: inputOutput(db.dir)}
	return againstRivals(ctx, c, "tpch", db.dir, own, func(all ...contest.Contestant) ([]report.Row, error) {
		rows, err := db.ask(ctx, c, all...)
		if err != nil {
			return rows, err
		}
		for i, r := range rows {
			query := fmt.Sprintf("python/%s_queries/%02d.sql", r.Contestant, i/len(all)+1)
			if _, err := os.Stat(filepath.Join(c.Module, query)); err == nil {
				rows[i].Notes = []string{"rewritten in " + query}
			}
		}
		return append(rows, db.means(rows)...), nil
	})
}

// withoutArrowSchema returns a copy of the tables that Daft can read, and makes it if it is missing.
func withoutArrowSchema(ctx context.Context, c Config, tables string) (string, error) {
	dir := tables + "-plain"
	if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) {
		return dir, err
	}
	cmd := exec.CommandContext(ctx, "python3", filepath.Join(c.Module, "python", "hide_arrow_schema.py"), tables, dir+".new")
	if out, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("%s: %w\n%s", cmd, err, out)
	}
	return dir, os.Rename(dir+".new", dir)
}

// againstRivals starts the rivals' sessions, and passes them to measure with Fletch's job as the last contestant. The job's last row
// gets the targets.
func againstRivals(ctx context.Context, c Config, work, input string, job entrant,
	measure func(...contest.Contestant) ([]report.Row, error),
) (rows []report.Row, err error) {
	interpreter, err := python.InstallRivals(ctx, filepath.Join(c.Module, "bin", "rivals"))
	if err != nil {
		return nil, err
	}
	own, err := job.prepare(ctx, c)
	if err != nil {
		return nil, err
	}
	var all []contest.Contestant
	for _, engine := range rivalEngines {
		session, startErr := contest.StartSession(ctx, c.data(), interpreter, filepath.Join(c.Module, "python", "run.py"), "--session")
		if startErr != nil {
			return nil, startErr
		}
		defer func() { err = errors.Join(err, session.Close()) }()
		all = append(all, contest.Contestant{Name: engine, Session: session, Args: inputOutput(input, "--engine", engine, "--work", work)})
	}
	if rows, err = measure(append(all, own)...); err != nil {
		return rows, err
	}
	last := rows[len(rows)-len(all)-1:]
	for i := range all {
		last[i].Notes = []string{"timed in a running session, without its start"}
	}
	last[len(all)].Targets = peerTargets(last)
	return rows, nil
}
