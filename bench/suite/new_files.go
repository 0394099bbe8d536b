package suite

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"

	"fletch/bench/contest"
	"fletch/bench/report"
)

const (
	gnuFind  = "find"
	arrivals = 10
	// eventFormat takes a number, because equal files would stop the job.
	eventFormat = `{"id": %d, "time": "2026-05-04T08:15:00Z", "message": "door opened"}` + "\n"
)

// newFiles runs the example ingest over a directory with many consumed files and a few new ones. find has to stat each file as well, because
// it looks for those that are not empty.
func newFiles(ctx context.Context, c Config) (_ []report.Row, err error) {
	if err := errors.Join(os.MkdirAll(c.data(), 0o755), build(ctx, c, c.Repository, "./examples/ingest")); err != nil {
		return nil, err
	}
	dir, err := os.MkdirTemp(c.data(), "new-files-")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	all, adopted, consumed := filepath.Join(dir, "all"), filepath.Join(dir, "adopted"), c.scaled(1e6)
	fmt.Fprintf(c.Progress, "create %s files\n", count(consumed))
	if err := createFiles(ctx, all, "consumed-", consumed, func(int64) []byte { return nil }); err != nil {
		return nil, err
	}
	adopt := exec.CommandContext(ctx, c.bin("ingest"), inputOutput(all)(adopted)...)
	adopt.Env = append(os.Environ(), "FLETCH_ADOPT=1")
	if out, err := adopt.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("%s: %w\n%s", adopt, err, out)
	}
	if err := createFiles(ctx, all, "new-", arrivals, event); err != nil {
		return nil, err
	}
	var uncopied error
	rows, err := run(ctx, c, fmt.Sprintf("%d new files beside %s", arrivals, count(consumed)), 0, arrivalsJudge{},
		contest.Contestant{Name: gnuFind, Program: gnuFind, Args: func(output string) []string {
			return []string{all, "-type", "f", "-size", "+0", "-fprint", output}
		}},
		contest.Contestant{Name: fletch, Program: c.bin("ingest"), Args: func(output string) []string {
			uncopied = errors.Join(uncopied, os.CopyFS(output, os.DirFS(adopted))) // before the clock starts
			return inputOutput(all)(output)
		}})
	if err = errors.Join(uncopied, err); err != nil {
		return nil, err
	}
	listing, own := rows[0], &rows[1]
	own.Targets = []report.Target{
		report.AtMost("time of "+gnuFind, own.Seconds/listing.Seconds, 1.5, "times"),
		report.AtMost("peak of "+gnuFind, own.PeakMB/listing.PeakMB, 1.5, "times"),
	}
	return rows, nil
}

func event(id int64) []byte { return fmt.Appendf(nil, eventFormat, id) }

func createFiles(ctx context.Context, dir, prefix string, n int64, text func(int64) []byte) error {
	err := os.MkdirAll(dir, 0o755)
	for i := int64(0); i < n && err == nil; i++ {
		err = errors.Join(context.Cause(ctx), os.WriteFile(filepath.Join(dir, prefix+strconv.FormatInt(i, 10)+".jsonl"), text(i), 0o644))
	}
	return err
}

// arrivalsJudge accepts a list with a line for each new file, and an output with a row for each.
type arrivalsJudge struct {
	before int // the rows of earlier runs
}

func (j arrivalsJudge) Check(result string) error {
	var found struct{ Rows int }
	text, err := os.ReadFile(filepath.Join(result, "_SUCCESS"))
	if err == nil {
		err = json.Unmarshal(text, &found)
	} else {
		text, err = os.ReadFile(result)
		found.Rows = bytes.Count(text, []byte("\n"))
	}
	if err == nil && found.Rows != j.before+arrivals {
		err = fmt.Errorf("it has found %d new files, not %d", found.Rows-j.before, arrivals)
	}
	return err
}
