package suite

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"fletch/bench/contest"
	"fletch/bench/python"
	"fletch/bench/report"
)

// againstSpark compares Fletch with Spark on one machine. Spark has one session for the rounds of a task, and reports
// the time of the work alone. Fletch is measured as a whole process.
func againstSpark(ctx context.Context, c Config) ([]report.Row, error) {
	if err := findJava(); err != nil {
		return nil, err
	}
	count, err := wordCountTask(ctx, c)
	if err != nil {
		return nil, err
	}
	sort, err := sortTask(ctx, c)
	if err != nil {
		return nil, err
	}
	return inTurn(ctx, c, count.againstSpark, sort.againstSpark)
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

func (t task) againstSpark(ctx context.Context, c Config) (rows []report.Row, err error) {
	interpreter, err := python.InstallSpark(ctx, filepath.Join(c.Module, "bin", "spark"))
	if err != nil {
		return nil, err
	}
	own, err := t.entrant(c).prepare(ctx, c)
	if err != nil {
		return nil, err
	}
	script := filepath.Join(c.Module, "python", "run.py")
	session, err := contest.StartSession(ctx, c.data(), interpreter, script, "--session")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, session.Close()) }()
	t.name += " with Spark"
	peer := contest.Contestant{Name: spark, Session: session, Args: inPython(c, spark, t.work, t.input).args}
	return t.run(ctx, c, bounds{spark: 1}, peer, own)
}
