package main

import (
	"math"
	"time"

	"fletch/client"
	"fletch/cmd/fletch/internal/config"
	"fletch/internal/base/plan"
	"fletch/internal/base/text/logtext"
	"fletch/master/state"
)

// submitSettings say how a job should run.
type submitSettings struct{ client.Submission }

func (s *submitSettings) setMaxFailed(text string) (err error) {
	s.MaxFailedRecords, s.MaxFailedShare, err = plan.ParseMaxFailed(text)
	return err
}

func (s *submitSettings) setLogLevel(text string) (err error) {
	s.LogLevel, err = logtext.ParseLevel(text)
	return err
}

func (s *submitSettings) section() config.Section {
	return config.Section{Name: "submit", Settings: []config.Setting{
		{Name: "partitions", Usage: "make `N` partitions at each shuffle (default: by the input's size)",
			Value: config.Count(&s.Partitions, 1, plan.MaxPartitions)},
		{Name: "split-size", Usage: "let each task read `SIZE` of the input files (default: by the input's size)",
			Value: config.Size(&s.SplitBytes, plan.MinSplitBytes, plan.MaxSplitBytes)},
		{Name: "max-line", Usage: "refuse lines of text that are longer than `SIZE` (default: 16MiB)",
			Value: config.Size(&s.MaxLineBytes, 1, 1<<30)},
		{Name: "deadline", Usage: "fail the job if it has not ended after `DURATION`",
			Value: config.Duration(&s.Deadline, time.Millisecond)},
		{Name: "priority", Usage: "set the priority to `N`, from -10 to 10: each step doubles the job's part of its user's share (default: 0)",
			Value: config.Count(&s.Priority, -state.MaxPriority, state.MaxPriority)},
		{Name: "single-attempts", Usage: "turn off speculation: never start a second attempt of a slow task",
			Value: config.Switch(&s.SingleAttempts)},
		{Name: "max-failed-records", Usage: "quarantine up to `N` records or files that fail, or a share such as 0.1% (default: 0)",
			Value: config.Func(s.setMaxFailed)},
		{Name: "overwrite", Usage: "replace outputs that exist, when the job has succeeded",
			Value: config.Switch(&s.Overwrite)},
		{Name: "lease", Usage: "let another run take over if this one has stopped for `DURATION` (default: 30s)",
			Value: config.Duration(&s.Lease, plan.MinLease)},
		{Name: "max-new-files", Usage: "with OnlyNewFiles: read at most `N` files (default: all)",
			Value: config.Count(&s.MaxNewFiles, 1, math.MaxInt32)},
		{Name: "max-new-bytes", Usage: "with OnlyNewFiles: read at most `SIZE`, but at least one file (default: all)",
			Value: config.Size(&s.MaxNewBytes, 1, 1<<60)},
		{Name: "recompute", Usage: "discard the staged records that an output has refused, and compute them again",
			Value: config.Switch(&s.Recompute)},
		{Name: "cancel-on-interrupt", Usage: "cancel the job after Ctrl-C or SIGTERM",
			Value: config.Switch(&s.CancelWithContext)},
		{Name: "resume", Usage: "skip the work that the checkpoints of a failed run make unnecessary",
			Value: config.Switch(&s.Resume)},
		{Name: "checkpoints", Usage: "keep the job's checkpoints in `DIR` (default: beside its first output)",
			Value: config.Text(&s.Checkpoints)},
		{Name: "keep-checkpoints", Usage: "keep the checkpoints when the job has succeeded",
			Value: config.Switch(&s.KeepCheckpoints)},
		{Name: "adopt", Usage: "answer a stop, once: skip the input that it names, or give up the rows",
			Value: config.Switch(&s.Adopt)},
		{Name: "reread", Usage: "answer a stop, once: read the input that it names, even if that doubles rows",
			Value: config.Switch(&s.Reread)},
		{Name: "log-level", Usage: "log messages of `LEVEL` and above: debug, info, warn or error (default: info)",
			Value: config.Func(s.setLogLevel)},
	}}
}

// runSection has the settings of a single run, which don't belong in a configuration file.
func (s *submitter) runSection() config.Section {
	return config.Section{Settings: []config.Setting{
		// FLETCH_ID names a master or a worker, and is set in their containers.
		{Name: "id", Variable: "FLETCH_RUN_ID", Usage: "give the run a `NAME`, so that repeating the command writes no record twice",
			Value: config.Checked(&s.RunID, plan.CheckRunID)},
		{Name: "redo", Usage: "compute the run --id again from its inputs, and replace its rows",
			Value: config.Switch(&s.Redo)},
		{Name: "rebuild", Usage: "replace all rows of an incremental job's outputs, from all its input",
			Value: config.Switch(&s.Rebuild)},
		{Name: "profile", Usage: "write a CPU profile of the job to `FILE`, which go tool pprof reads",
			Value: config.Text(&s.viewer.profile)},
		{Name: "detach", Usage: "print the job's ID and do not wait for the job",
			Value: config.Switch(&s.detach), FlagOnly: true},
	}}
}
