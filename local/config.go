package local

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"os"
	"runtime"
	"strconv"
	"time"

	"fletch/internal/base/auth/mask"
	"fletch/internal/base/files/tempdir"
	"fletch/internal/base/plan"
	"fletch/internal/base/sys/machine"
	"fletch/internal/base/text/logtext"
	"fletch/internal/base/text/terminal"
	"fletch/internal/base/text/units"
	"fletch/internal/driver/render"
	"fletch/internal/driver/rerun"
)

// Config says how jobs run. A zero field takes its default.
type Config struct {
	// Parallelism is how many tasks use a core at a time. Default: the number of cores.
	Parallelism int
	// Partitions is the number of hash partitions of operators that do not set one. Default: it depends on the input's size.
	Partitions int
	// SplitBytes is how much of the input files one task reads, and so what one part is made from unless a shuffle follows. Default: it depends on
	// the input's size.
	SplitBytes int64
	// MemoryBytes is the memory that the engine tries to stay within. Task memory gets 50% of it. Shuffle blocks get an eighth; further
	// blocks go to disk. Fewer tasks run at a time if each would have less than 16 MiB. Main makes MemoryBytes the garbage collector's
	// limit for the whole process. Run leaves that to its caller (see debug.SetMemoryLimit). Jobs that run at the same time each have
	// their own budget. Default: half of the machine's memory, or of the cgroup's limit.
	MemoryBytes int64
	// TempDir is the directory for intermediate data that does not fit into memory. Default: TMPDIR or /tmp. If TMPDIR
	// is not set and /tmp is kept in memory, it is /var/tmp.
	TempDir string
	// MaxLineBytes is the length of the longest text line that is accepted. Default: 16 MiB.
	MaxLineBytes int
	// MaxFailedRecords is how many records may be quarantined because the job's functions fail on them, or their source
	// can't read them. One more fails the job. The records are written to _quarantine.jsonl in the first output of files, but
	// Collect does not return them. If that output is standard output, they go to standard error. Default: 0.
	MaxFailedRecords int
	// MaxFailedShare replaces MaxFailedRecords by a share of each input, from 0 to 1.
	MaxFailedShare float64
	// Overwrite replaces outputs that exist. Sinks that append are not affected. Default: the job fails if an output exists.
	Overwrite bool
	// RunID names the run. A later call with the same name joins the run, finishes it, or reports that it has succeeded: see
	// docs/guide/runs.md. Default: each call is a new run.
	//
	// A name has up to 250 bytes of printable text, and never expires, but the run record remembers only 100 failed
	// runs. It belongs to the job and its outputs: two commands that each have an output of their own are different
	// runs.
	RunID string
	// Lease is how long the job's outputs stay reserved if the process stops. Default: 30 seconds.
	Lease time.Duration
	// MaxNewFiles and MaxNewBytes limit what the sources with OnlyNewFiles read together. Default: all new files.
	MaxNewFiles int
	MaxNewBytes int64
	// Recompute discards the staged records of an unfinished run that an output has refused, and computes them again
	// from the same input. Default: the staged records are committed.
	Recompute bool
	// Resume uses what earlier runs of the job have left in its checkpoint directory. Default: that is discarded.
	Resume bool
	// Checkpoints is the job's checkpoint directory: a path or the URL of an object store, which no other job uses. Default: a hidden
	// directory beside the first output of files, if the job has a Checkpoint.
	Checkpoints string
	// KeepCheckpoints keeps them when the job has succeeded.
	KeepCheckpoints bool
	// Adopt answers a stop (see fault.IsStop): the job records the input that the stop has named as consumed, without
	// reading it, and accepts other arguments. With Redo or Rebuild, it gives up the rows that the repair can't compute
	// again. It is for jobs that read only new files or rows, or have a RunID.
	Adopt bool
	// Reread answers a stop the other way: the job reads that input, although the outputs may already have its records.
	// It is for the same jobs as Adopt, and can't be combined with it.
	Reread bool
	// Redo replaces the rows of the run RunID with what the job makes of the current contents of that run's inputs.
	//
	// A redo has the Submitted time of its run, and takes the place of its unfinished commit. It uses no earlier
	// checkpoints, but does use the saved results of calls. Arguments other than the run's need Adopt. It reads the
	// run's files, also after a move within the input, or the same range of a table or connector. The redo of a load
	// reads all files that the arguments name now. These must include the run's files and, if it appends, no other
	// run's.
	//
	// In a directory, it replaces the run's parts, of which it checks only the sizes, and the run's lines in
	// _quarantine.jsonl unless they were edited. In Iceberg and Delta Lake, it replaces the run's files, except in
	// partitions that later runs have replaced. A database needs postgres.RunColumn, or a connector's CheckRedo. An
	// output that each run replaces stays as it is if a later run has replaced it.
	//
	// A redo stops, and says what to do instead, if:
	//   - an input is gone, or a later delivery has taken its name;
	//   - the run's files were compacted, replaced or given deletes, or were not recorded. An Iceberg delete file that
	//     does not name a single data file counts for all older files of its partition;
	//   - it would remove files from a table with delta.appendOnly, or erase other writers' files in a partition;
	//   - another run has written rows from the same input, or the job was renamed since;
	//   - the run was a load that upserts, and incremental runs have followed;
	//   - the run was an unnamed load, and a database kept no state yet;
	//   - it reads another job's redone table, whose history since the run has expired, or has another commit that may
	//     have changed those rows.
	Redo bool
	// Rebuild replaces all rows of the outputs with what the job makes of all its input, as a new run with the name
	// RunID. It is for jobs that read only new files or rows.
	//
	// A rebuild ignores MaxNewFiles. If the job reads a new directory each day, pass their parent. It may change a
	// directory's format and sink.By, clears its quarantine, and refuses one with data files of other programs. In
	// Iceberg and Delta Lake, compacted files count as the job's only while the table's history shows where they came
	// from.
	Rebuild bool
	// Check finds a bug that small inputs hide: a fold, such as agg.Fold, whose result depends on which task folds which
	// values. The job then fails, and the error names the operator. Check makes a job slower, so it is meant for tests.
	Check bool
	// Journal is the path of a file that gets one line for each event of the job and each log message. It is replaced if it exists. fletch
	// job report turns it into an HTML page. Default: none.
	Journal string
	// Profile is the path of a file that gets a CPU profile of the whole process while the job runs, for go tool pprof. Its samples have the
	// labels stage and operator. The file is replaced if it exists. A process can record only one profile at a time. Default: none.
	Profile string
	// Explain prints the plan instead of running the job. Only Main uses it.
	Explain bool
	// JSON prints the result as JSON on standard output. What the job itself prints there goes to standard error, and
	// each log record is a line of JSON there. Only Main uses it.
	JSON bool
	// Quiet prints no progress and no summary, but warnings. Only Main uses it.
	Quiet bool
	// Log receives what the engine and user code log. Its handler chooses the levels. Default: nothing is logged. Main
	// logs to standard error.
	Log *slog.Logger
	// LogLevel is the lowest level that Main prints, and that goes to the Journal. Default: slog.LevelInfo, but with
	// Quiet, Main prints only slog.LevelWarn and above.
	LogLevel slog.Leveler

	status   status           // where Main reports to the parent process
	stdout   *os.File         // where Main wants the output - printed; nil: os.Stdout
	progress *render.Progress // of Main; it ends before that output is printed
	args     *[]string        // of Main, for the journal; a pointer keeps Config comparable
	warned   *rerun.Warnings  // what warn has told the user

	ownsHeap bool // Main runs the job, and sets the garbage collector's limit
	tookOver bool // a job of the command has found a lease expired
	inspects bool // as in rerun.Command
}

// warn tells the user at once, even with Quiet, unless the command has already done so. The warnings are kept for
// the job's result.
func (c Config) warn(warnings ...string) {
	for _, text := range warnings {
		text = mask.Own().Text(text)
		switch {
		case len(c.warned.Add(text)) == 0:
		case c.progress != nil:
			fmt.Fprintf(c.progress, "warning: %s\n", terminal.Line(text))
		default:
			c.Log.Warn(text)
		}
	}
}

// wait tells the user why the job does not go on.
func (c Config) wait(reason string) {
	if c.progress != nil {
		fmt.Fprintf(c.progress, "waiting %s\n", terminal.Line(reason))
	} else {
		c.Log.Warn("waiting " + reason)
	}
}

// Settings are the settings that the environment can change, in the order of help texts.
var Settings = []Setting{
	{"FLETCH_PARALLELISM", "parallelism", false, "use `N` cores at a time (default: all)",
		number(1, maxParallelism, func(c *Config) *int { return &c.Parallelism })},
	{"FLETCH_PARTITIONS", "partitions", false, "make `N` partitions at each shuffle (default: by the input's size)",
		number(1, plan.MaxPartitions, func(c *Config) *int { return &c.Partitions })},
	{"FLETCH_SPLIT_SIZE", "split-size", false, "let each task read `SIZE` of the input files (default: by the input's size)",
		size(plan.MinSplitBytes, plan.MaxSplitBytes, func(c *Config, n int64) { c.SplitBytes = n })},
	{"FLETCH_MEMORY", "memory", false, "use up to `SIZE`, such as 512MiB (default: half of the memory)",
		size(machine.LeastMemory, 1<<60, func(c *Config, n int64) { c.MemoryBytes = n })},
	{"FLETCH_TMP", "tmp", false, "write intermediate data to `DIR` (default: the system's)",
		func(c *Config, value string) error { c.TempDir = value; return nil }},
	{"FLETCH_MAX_LINE", "max-line", false, "refuse lines of text that are longer than `SIZE` (default: 16MiB)",
		size(1, maxLine, func(c *Config, n int64) { c.MaxLineBytes = int(n) })},
	{"FLETCH_MAX_FAILED_RECORDS", "max-failed-records", false, "quarantine up to `N` records or files that fail, or a share such as 0.1% (default: 0)",
		func(c *Config, value string) (err error) {
			c.MaxFailedRecords, c.MaxFailedShare, err = plan.ParseMaxFailed(value)
			return err
		}},
	{"FLETCH_OVERWRITE", "overwrite", true, "replace outputs that exist, when the job has succeeded",
		on(func(c *Config) *bool { return &c.Overwrite })},
	{"FLETCH_RUN_ID", "id", false, "give the run a `NAME`, so that repeating the command writes no record twice",
		func(c *Config, value string) error { c.RunID = value; return plan.CheckRunID(value) }},
	{"FLETCH_LEASE", "lease", false, "let another run take over if this one has stopped for `DURATION` (default: 30s)",
		func(c *Config, value string) (err error) {
			if c.Lease, err = time.ParseDuration(value); err != nil || c.Lease < plan.MinLease || c.Lease > plan.MaxLease {
				return fmt.Errorf("want a duration from %v to %v", plan.MinLease, plan.MaxLease)
			}
			return nil
		}},
	{"FLETCH_MAX_NEW_FILES", "max-new-files", false, "with OnlyNewFiles: read at most `N` files (default: all)",
		number(1, math.MaxInt32, func(c *Config) *int { return &c.MaxNewFiles })},
	{"FLETCH_MAX_NEW_BYTES", "max-new-bytes", false, "with OnlyNewFiles: read at most `SIZE`, but at least one file (default: all)",
		size(1, 1<<60, func(c *Config, n int64) { c.MaxNewBytes = n })},
	{"FLETCH_RECOMPUTE", "recompute", true, "discard the staged records that an output has refused, and compute them again",
		on(func(c *Config) *bool { return &c.Recompute })},
	{"FLETCH_RESUME", "resume", true, "skip the work that the checkpoints of a failed run make unnecessary",
		on(func(c *Config) *bool { return &c.Resume })},
	{"FLETCH_CHECKPOINTS", "checkpoints", false, "keep the job's checkpoints in `DIR` (default: beside its first output)",
		func(c *Config, value string) error { c.Checkpoints = value; return nil }},
	{"FLETCH_KEEP_CHECKPOINTS", "keep-checkpoints", true, "keep the checkpoints when the job has succeeded",
		on(func(c *Config) *bool { return &c.KeepCheckpoints })},
	{"FLETCH_ADOPT", "adopt", true, "answer a stop, once: skip the input that it names, or give up the rows",
		on(func(c *Config) *bool { return &c.Adopt })},
	{"FLETCH_REREAD", "reread", true, "answer a stop, once: read the input that it names, even if that doubles rows",
		on(func(c *Config) *bool { return &c.Reread })},
	{"FLETCH_REDO", "redo", true, "compute the run --id again from its inputs, and replace its rows",
		on(func(c *Config) *bool { return &c.Redo })},
	{"FLETCH_REBUILD", "rebuild", true, "replace all rows of an incremental job's outputs, from all its input",
		on(func(c *Config) *bool { return &c.Rebuild })},
	{"FLETCH_CHECK", "check", true,
		"fail if a fold's result depends on how tasks divide its values; slow",
		on(func(c *Config) *bool { return &c.Check })},
	{"FLETCH_JOURNAL", "journal", false, "write what happens to the job to `FILE`, which fletch job report reads",
		func(c *Config, value string) error { c.Journal = value; return nil }},
	{"FLETCH_PROFILE", "profile", false, "write a CPU profile of the job to `FILE`, which go tool pprof reads",
		func(c *Config, value string) error {
			if value == plan.Stdio {
				return errors.New("want the name of a file")
			}
			c.Profile = value
			return nil
		}},
	{"FLETCH_LOG_LEVEL", "log-level", false, "log messages of `LEVEL` and above: debug, info, warn or error (default: info, or warn with --quiet)",
		func(c *Config, value string) (err error) {
			c.LogLevel, err = logtext.ParseLevel(value)
			return err
		}},
	{"FLETCH_EXPLAIN", "explain", true, "print the plan instead of running the job",
		on(func(c *Config) *bool { return &c.Explain })},
	{"FLETCH_JSON", "json", true, "print the result as JSON on standard output",
		on(func(c *Config) *bool { return &c.JSON })},
	{"FLETCH_QUIET", "quiet", true, "print neither progress nor a summary",
		on(func(c *Config) *bool { return &c.Quiet })},
}

// Setting is one setting of Config: an environment variable and a flag of fletch run.
type Setting struct {
	Env, Flag string
	Switch    bool   // it takes no value
	Usage     string // names the value in backquotes, as in package flag
	set       func(*Config, string) error
}

// Set sets the setting from a text. An empty text keeps the default. The error does not name the setting, only the
// accepted values.
func (s *Setting) Set(c *Config, value string) error {
	if value == "" {
		return nil
	}
	return s.set(c, value)
}

// FromEnv returns the configuration in the environment. The error lists every invalid variable.
func FromEnv(getenv func(string) string) (Config, error) {
	var c Config
	var errs []error
	for _, s := range Settings {
		value := getenv(s.Env)
		if err := s.Set(&c, value); err != nil {
			errs = append(errs, fmt.Errorf("%s=%s: %w", s.Env, value, err))
		}
	}
	return c, errors.Join(errs...)
}

const (
	maxParallelism = 4096
	maxLine        = 1 << 30 // a line has to fit into a column of a batch, together with others
)

func number(least, most int, field func(*Config) *int) func(*Config, string) error {
	return func(c *Config, value string) error {
		n, err := strconv.Atoi(value)
		if err != nil || n < least || n > most {
			return fmt.Errorf("want a number from %d to %d", least, most)
		}
		*field(c) = n
		return nil
	}
}

func on(field func(*Config) *bool) func(*Config, string) error {
	return func(c *Config, value string) error {
		on, err := strconv.ParseBool(value)
		if err != nil {
			return errors.New("want true or false")
		}
		*field(c) = on
		return nil
	}
}

func size(least, most int64, set func(*Config, int64)) func(*Config, string) error {
	return func(c *Config, value string) error {
		n, err := units.ParseSizeWithin(value, least, most)
		if err != nil {
			return err
		}
		set(c, n)
		return nil
	}
}

// withDefaults returns the configuration with its defaults, or everything that is wrong with it.
func (c Config) withDefaults() (Config, error) {
	var errs []error
	require := func(ok bool, format string, args ...any) {
		if !ok {
			errs = append(errs, fmt.Errorf(format, args...))
		}
	}
	require(c.Parallelism >= 0 && c.Parallelism <= maxParallelism, "the parallelism is %d: use 1 to %d", c.Parallelism, maxParallelism)
	require(c.Partitions >= 0 && c.Partitions <= plan.MaxPartitions, "the job has %d partitions: use 1 to %d", c.Partitions, plan.MaxPartitions)
	require(c.MemoryBytes == 0 || c.MemoryBytes >= machine.LeastMemory, "the job has %d bytes of memory: give it at least %d MiB", c.MemoryBytes, machine.LeastMemory>>20)
	require(c.MaxLineBytes >= 0 && c.MaxLineBytes <= maxLine, "the longest line has %d bytes: use 1 to %d", c.MaxLineBytes, maxLine)
	maxFailed, err := plan.MaxFailed(c.MaxFailedRecords, c.MaxFailedShare)
	c.MaxFailedRecords, errs = maxFailed, append(errs, err)
	c.Parallelism = cmp.Or(c.Parallelism, runtime.GOMAXPROCS(0))
	c.Lease = cmp.Or(c.Lease, plan.DefaultLease)
	c.MaxLineBytes = cmp.Or(c.MaxLineBytes, 16<<20)
	if c.MemoryBytes == 0 {
		c.MemoryBytes = machine.DefaultMemory()
	}
	if c.TempDir == "" {
		c.TempDir = tempdir.System()
	}
	if c.warned == nil {
		c.warned = new(rerun.Warnings)
	}
	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}
	return c, errors.Join(errs...)
}
