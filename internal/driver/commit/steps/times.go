package steps

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"fletch/engine/exec"
	"fletch/fault"
	"fletch/internal/base/coord/backoff"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/plan"
)

// runTimes is the stored list of the times of a job's named runs: see docs/format/runs.md. A job needs it if the paths
// of its outputs depend on its time, because a retry can't find its record or its ledgers until it has that time.
type runTimes struct {
	Format int       `json:"format"`
	Runs   []runTime `json:"runs"` // in the order of their first tries; none expires
}

type runTime struct {
	Run       string `json:"run"`       // a hash of its name and its flags, which other spellings of its command share
	Submitted int64  `json:"submitted"` // as in plan.Graph
}

const (
	timesFormat   = 2                // format 1 is the same, but its writers would drop all but the last 2,000 runs
	timesPrefix   = ".fletch-times." // the dot hides the file from readers of the directory
	maxTimesSwaps = 50
)

var errTimesDamaged = errors.New("the times of the job's runs can't be read")

// KeepTime stores the time of a run's first try in plan.RunSpec.TimesDir, if the job has one. If the job is a later try
// with another time, the error is a *plan.ResumeError. The job that is then made with the stored time gets a warning.
// One that may not use the directory stops.
func (j *Job) KeepTime(ctx context.Context) (warnings []string, err error) {
	if run := j.Graph.Run; run.TimesDir == "" || run.Finishes {
		return nil, nil
	}
	first, err := j.firstTime(ctx)
	pauses := backoff.Backoff{First: 5 * time.Millisecond, Max: 200 * time.Millisecond}
	for swaps := 1; errors.Is(err, exec.ErrConflict) && swaps < maxTimesSwaps; swaps++ {
		if err = pauses.Wait(ctx); err == nil {
			first, err = j.firstTime(ctx)
		}
	}
	switch {
	case errors.Is(err, errTimesDamaged):
		return nil, fault.WithClass(fault.Permanent, err)
	case err != nil && fault.ClassOf(err) == fault.Permanent:
		return nil, fault.Stopf("a retry may not find this run, because an output's path may depend on "+
			"job.Submitted(), and the run's time can't be stored: name a writable directory (--checkpoints): %w", err)
	case err != nil:
		return nil, fmt.Errorf("store the time of the run: %w", err)
	case first != j.Graph.Submitted:
		return nil, &plan.ResumeError{Submitted: first}
	case j.Graph.Run.Backdated && !j.Graph.Run.Redo: // a scheduler may give each day's run the same name
		const text = "run %s keeps the time of its first try, %s, and the outputs that are named after that time: " +
			"a new run needs a new --id"
		return []string{fmt.Sprintf(text, j.Graph.Run.ID, time.Unix(0, first).UTC().Format(time.RFC3339))}, nil
	}
	return nil, nil
}

// firstTime returns the time of the run's first try. It stores the job's own time if there is none.
func (j *Job) firstTime(ctx context.Context) (int64, error) {
	g := j.Graph
	folder, err := provider.FolderAt(ctx, g.Run.TimesDir)
	if err != nil {
		return 0, err
	}
	name := timesPrefix + timesHash(g.Job)
	old, err := folder.Load(ctx, name)
	if err != nil {
		return 0, err
	}
	times, err := parseTimes(old)
	if err != nil {
		return 0, fmt.Errorf("%w in %s: give them up with fletch runs abandon, without --id, and repeat no earlier "+
			"run: %w", errTimesDamaged, folder, err)
	}
	own := runTime{Run: timesHash(fmt.Sprintf("%s/%x", g.Run.ID, g.Flags.Digest())), Submitted: g.Submitted}
	byArguments := timesHash(g.Run.ID + "/" + g.Args) // as earlier releases have stored it
	switch i := slices.IndexFunc(times.Runs, func(r runTime) bool { return r.Run == own.Run || r.Run == byArguments }); {
	case i < 0:
		times.Runs = append(times.Runs, own)
	case times.Runs[i].Submitted == own.Submitted:
		return own.Submitted, folder.Sync() // the try that wrote the file may have died before it was durable
	case g.Run.Backdated: // the run's record has an earlier try, which stored no time
		times.Runs[i].Submitted = own.Submitted
	default:
		return times.Runs[i].Submitted, nil
	}
	next, err := json.Marshal(times)
	if err != nil || j.ReadOnly || g.Run.Redo {
		return own.Submitted, err
	}
	return own.Submitted, folder.Swap(ctx, name, old, next)
}

func parseTimes(text []byte) (times runTimes, err error) {
	if len(text) == 0 {
		return runTimes{Format: timesFormat}, nil
	}
	if err := json.Unmarshal(text, &times); err != nil {
		return times, err
	}
	if times.Format < 1 || times.Format > timesFormat {
		return times, fmt.Errorf("it has format %d, which this version of Fletch does not know", times.Format)
	}
	times.Format = timesFormat
	if slices.ContainsFunc(times.Runs, func(r runTime) bool { return r.Submitted == 0 }) {
		return times, errors.New("it has a run without a time")
	}
	return times, nil
}

func timesHash(text string) string { return fmt.Sprintf("%.12x", sha256.Sum256([]byte(text))) }
