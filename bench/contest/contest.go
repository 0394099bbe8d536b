package contest

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"
)

// Contestant is a program that does the work.
type Contestant struct {
	Name    string
	Program string                       // path of the executable
	Args    func(output string) []string // output is an absolute path that doesn't exist yet
	Env     []string                     // NAME=value, in addition to this process's environment
	// ReportsTime says that the program prints a line such as "took 0.25s", which counts instead of the time of its process.
	ReportsTime bool
	// Session, if not nil, does the work instead of Program. Of the other fields, only Name and Args apply.
	Session *Session
	// Servers are the processes that do the work if Program only asks them to. Then their memory is measured, with that
	// of their descendants, instead of the program's.
	Servers []int
}

// Contest is one task for several contestants.
type Contest struct {
	Name        string
	Scratch     string // directory for results and temporary files, which are removed at the end
	Rounds      int
	NoWarmUp    bool          // the contestants read no files or run for long, so the first round counts, too
	Timeout     time.Duration // of one run
	Judge       Judge
	Contestants []Contestant
	Progress    io.Writer // receives one line for each round
}

// Judge compares results.
type Judge interface {
	// Check returns an error that says what is wrong with a result, which is a file or a directory. The first correct
	// result remains until the contest is over, so other results may be compared with it.
	Check(result string) error
}

// Score is the result of a contestant: the medians of its times, and its highest memory peak.
type Score struct {
	Contestant string
	Usage
	Rounds []time.Duration // the wall time of each timed round, in order
}

// Run lets every contestant run once to warm up. This fills the page cache and proves that all results are correct.
// Then the contestants take turns for the given number of rounds, and Run checks each result. Scores are in the order
// of the contestants.
//
// Measuring the memory of a cluster takes a fifth of a core. So if a contestant has Servers, no memory is measured
// in the rounds that are timed, and one more round follows for that.
//
// Each program gets a separate directory for temporary files in TMPDIR. If it leaves files there, that is an error.
func (c Contest) Run(ctx context.Context) (scores []Score, err error) {
	scratch, err := os.MkdirTemp(c.Scratch, "contest-")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(scratch)) }()
	if scratch, err = filepath.Abs(scratch); err != nil {
		return nil, err
	}
	r := rounds{Contest: c, scratch: scratch, last: c.Rounds, usages: make([][]Usage, len(c.Contestants))}
	if slices.ContainsFunc(c.Contestants, func(c Contestant) bool { return len(c.Servers) > 0 }) {
		r.last++
	}
	for round := range r.last + 1 {
		if round == 0 && c.NoWarmUp {
			continue
		}
		fmt.Fprintf(c.Progress, "%s: round %d of %d:", c.Name, round, r.last)
		for i := range c.Contestants {
			if round%2 == 1 { // otherwise the same contestant would always run right after another one's disk writes
				i = len(c.Contestants) - 1 - i
			}
			if err := r.run(ctx, round, i); err != nil {
				fmt.Fprintln(c.Progress)
				return nil, fmt.Errorf("%s: %s: %w", c.Name, c.Contestants[i].Name, err)
			}
		}
		fmt.Fprintln(c.Progress)
	}
	for i, contestant := range c.Contestants {
		score := Score{Contestant: contestant.Name, Usage: summary(r.usages[i], c.Rounds)}
		for _, u := range r.usages[i][:c.Rounds] {
			score.Rounds = append(score.Rounds, u.Wall)
		}
		scores = append(scores, score)
	}
	return scores, nil
}

// rounds is the state of a running contest.
type rounds struct {
	Contest
	scratch  string
	last     int       // the number of the last round: Rounds, or one more for the memory
	hasFirst bool      // the first result exists
	usages   [][]Usage // by contestant
}

// run lets contestant i run once. Round 0 is the warm-up.
func (r *rounds) run(ctx context.Context, round, i int) error {
	contestant := r.Contestants[i]
	output := filepath.Join(r.scratch, fmt.Sprintf("%s-%d", contestant.Name, round))
	temporary := output + ".tmp"
	if err := os.Mkdir(temporary, 0o755); err != nil {
		return err
	}
	limited, cancel := context.WithTimeoutCause(ctx, r.Timeout, fmt.Errorf("took longer than %v", r.Timeout))
	defer cancel()
	usage, err := run(limited, process{
		program: contestant.Program, args: contestant.Args(output), env: append([]string{"TMPDIR=" + temporary}, contestant.Env...),
		servers: contestant.Servers, metered: r.metered(round), reportsTime: contestant.ReportsTime,
		session: contestant.Session,
	})
	if err != nil {
		return err
	}
	if usage.Output, err = outputOf(output); err != nil {
		return err
	}
	if round > 0 {
		r.usages[i] = append(r.usages[i], usage)
	}
	fmt.Fprintf(r.Progress, " %s %v", contestant.Name, usage.Wall.Round(time.Millisecond))
	if err := isEmpty(temporary); err != nil {
		return err
	}
	return r.check(output)
}

// metered reports whether memory is measured in a round.
func (r *rounds) metered(round int) bool { return r.last == r.Rounds || round == r.last }

// isEmpty returns an error if the directory contains a file.
func isEmpty(dir string) error {
	left, err := os.ReadDir(dir)
	if err == nil && len(left) > 0 {
		err = fmt.Errorf("it did not remove its temporary files, such as %s", left[0].Name())
	}
	return err
}

// check lets the judge check the result, and removes all results except the first one.
func (r *rounds) check(output string) error {
	if err := r.Judge.Check(output); err != nil {
		return err
	}
	if !r.hasFirst {
		r.hasFirst = true
		return nil
	}
	return os.RemoveAll(output)
}

// summary takes the times from the first rounds, and the memory from all.
func summary(usages []Usage, timed int) Usage {
	u := Usage{Output: usages[0].Output}
	var walls, cpus []time.Duration
	for _, of := range usages {
		walls = append(walls, of.Wall)
		cpus = append(cpus, of.CPU)
		u.PeakBytes = max(u.PeakBytes, of.PeakBytes)
	}
	u.Wall, u.CPU = median(walls[:timed]), median(cpus[:timed])
	return u
}

func median(d []time.Duration) time.Duration {
	slices.Sort(d)
	return (d[(len(d)-1)/2] + d[len(d)/2]) / 2
}
