package runs

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"fletch/fault"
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
	Run       string `json:"run"`       // a hash of its name and its arguments
	Submitted int64  `json:"submitted"` // as in plan.Graph
	// Name is a hash of its name alone. With Flags, it finds the run under other spellings of its command.
	Name  string     `json:"name,omitempty"`
	Flags plan.Flags `json:"flags,omitempty"`
}

const (
	timesFormat = 2                // format 1 is the same, but its writers would drop all but the last 2,000 runs
	timesPrefix = ".fletch-times." // the dot hides the file from readers of the directory
)

var errTimesDamaged = errors.New("the times of the job's runs can't be read")

// KeepTime stores the time of a run's first try in plan.RunSpec.TimesDir, if the job has one. If the job is a later try
// with another time, the error is a *plan.ResumeError. The job that is then made with the stored time gets a warning.
// One that may not use the directory stops.
func KeepTime(ctx context.Context, g *plan.Graph, readOnly bool) (warnings []string, _ error) {
	if g.Run.TimesDir == "" || g.Run.Finishes {
		return nil, nil
	}
	var first int64
	err := retryConflicts(ctx, func() (err error) {
		first, err = firstTime(ctx, g, readOnly || g.Run.Redo)
		return err
	})
	switch {
	case errors.Is(err, errTimesDamaged):
		return nil, fault.WithClass(fault.Permanent, err)
	case err != nil && fault.ClassOf(err) == fault.Permanent:
		return nil, fault.Stopf("a retry may not find this run, because an output's path may depend on "+
			"job.Submitted(), and the run's time can't be stored: name a writable directory (--checkpoints): %w", err)
	case err != nil:
		return nil, fmt.Errorf("store the time of the run: %w", err)
	case first != g.Submitted:
		return nil, &plan.ResumeError{Submitted: first}
	case g.Run.Backdated && !g.Run.Redo: // a scheduler may give each day's run the same name
		const text = "run %s keeps the time of its first try, %s, and the outputs that are named after that time: " +
			"a new run needs a new --id"
		return []string{fmt.Sprintf(text, g.Run.ID, time.Unix(0, first).UTC().Format(time.RFC3339))}, nil
	}
	return nil, nil
}

// firstTime returns the time of the run's first try. It stores the job's own time if there is none.
func firstTime(ctx context.Context, g *plan.Graph, readOnly bool) (int64, error) {
	folder, old, err := loadTimes(ctx, g)
	if err != nil {
		return 0, err
	}
	times, err := parseTimes(old)
	if err != nil {
		return 0, fmt.Errorf("%w in %s: give them up with fletch runs abandon, without --id, and repeat no earlier "+
			"run: %w", errTimesDamaged, folder, err)
	}
	own := runTime{Run: hash(g.Run.ID + "/" + g.Args), Submitted: g.Submitted, Name: hash(g.Run.ID), Flags: g.Flags}
	isOwn := func(r runTime) bool {
		return r.Run == own.Run || r.Name == own.Name && len(own.Flags.ChangedSince(r.Flags)) == 0
	}
	switch i := slices.IndexFunc(times.Runs, isOwn); {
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
	if err != nil || readOnly {
		return own.Submitted, err
	}
	return own.Submitted, folder.Swap(ctx, timesPrefix+hash(g.Job), old, next)
}

// DamagedTimes returns a function that removes the times of a job's runs if they can't be read, and otherwise nil.
func DamagedTimes(ctx context.Context, g *plan.Graph) (reset func() error, _ error) {
	if g.Run.TimesDir == "" {
		return nil, nil
	}
	folder, text, err := loadTimes(ctx, g)
	if _, damage := parseTimes(text); err != nil || damage == nil {
		return nil, err
	}
	return func() error { return folder.Swap(ctx, timesPrefix+hash(g.Job), text, nil) }, nil
}

func loadTimes(ctx context.Context, g *plan.Graph) (folder provider.Folder, text []byte, err error) {
	if folder, err = provider.FolderAt(ctx, g.Run.TimesDir); err == nil {
		text, err = folder.Load(ctx, timesPrefix+hash(g.Job))
	}
	return folder, text, err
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
