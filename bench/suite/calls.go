package suite

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"fletch/bench/contest"
	"fletch/bench/report"
	"fletch/bench/service"
)

// calls measures the example enrich against a mock service.
func calls(ctx context.Context, c Config) ([]report.Row, error) {
	err := errors.Join(build(ctx, c, c.Repository, "./examples/enrich"), build(ctx, c, c.Module, "./cmd/pool"), build(ctx, c, c.Module, "./cmd/service"))
	if err != nil {
		return nil, err
	}
	few, err := callsAgainstPool(ctx, c, 100, 100*time.Millisecond, false)
	if err != nil {
		return nil, err
	}
	many, err := callsAgainstPool(ctx, c, 10_000, 2*time.Second, false)
	if err != nil {
		return few, err
	}
	busy, err := callsAgainstPool(ctx, c, 10_000, time.Second, true) // two cores can't keep up with this
	if err != nil {
		return slices.Concat(few, many), err
	}
	limited, err := callsAtLimit(ctx, c)
	return slices.Concat(few, many, busy, limited), err
}

// callsAgainstPool compares enrich, which saves its results, with a pool of goroutines, on ten seconds' worth of calls, or ten rounds if that is more.
// With reuse, a third contestant keeps the results that it has saved in the round that warms up.
func callsAgainstPool(ctx context.Context, c Config, concurrency int64, latency time.Duration, reuse bool) (rows []report.Row, err error) {
	lines := c.scaled(float64(concurrency) * 10 / min(latency.Seconds(), 1))
	var files syscall.Rlimit // Go programs raise their limit to the hard one
	if need := min(lines, concurrency) * 11 / 10; syscall.Getrlimit(syscall.RLIMIT_NOFILE, &files) == nil && files.Max < uint64(need) {
		return nil, fmt.Errorf("%d calls in flight need %d open files, but the limit is %d: raise it (ulimit -Hn)", concurrency, need, files.Max)
	}
	m, err := startMock(ctx, c, lines, "--latency", latency.String())
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, m.stop()) }()
	args := m.args("--concurrency", number(concurrency))
	contestants := []contest.Contestant{
		{Name: byHand, Program: c.bin("pool"), Args: args, Background: m.expect(lines)},
		{Name: fletch, Program: c.bin("enrich"), Args: saving(args), Background: m.expect(lines)},
	}
	if reuse {
		contestants = append(contestants, contest.Contestant{
			Name: fletch + ", all reused", Program: c.bin("enrich"), Background: m.expect(0),
			Args: func(output string) []string {
				return append(args(output), "--saved", filepath.Join(filepath.Dir(output), "saved"))
			},
		})
	}
	rows, err = run(ctx, c, fmt.Sprintf("%s calls of %v, %d in flight", count(lines), latency, concurrency), 0, &contest.Same{}, contestants...)
	if err != nil {
		return nil, err
	}
	m.noteRates(rows)
	rows[1].Targets = []report.Target{report.AtLeast("throughput of "+byHand, rows[1].Speed[byHand], 0.9, "times")}
	return rows, nil
}

// callsAtLimit runs enrich on a cluster, against a service that refuses calls beyond its rate limit.
func callsAtLimit(ctx context.Context, c Config) (rows []report.Row, err error) {
	const rate = 500
	lines := c.scaled(20_000)
	m, err := startMock(ctx, c, lines, "--latency", "100ms", "--fail-every", "100", "--rate", number(rate))
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, m.stop()) }()
	l, err := startCluster(ctx, c, 3, 4)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, l.stop()) }()
	plugin, err := l.plugin(ctx, c, "examples/enrich")
	if err != nil {
		return nil, err
	}
	contestant := l.contestant(onCluster, plugin, saving(m.args("--concurrency", "100", "--rate", number(rate))))
	contestant.Background = m.expect(lines)
	c.Rounds = 1 // the limit decides the time, and each run takes 40 s
	if rows, err = run(ctx, c, fmt.Sprintf("%s calls, limit %d a second", count(lines), rate), 0, &contest.Same{}, contestant); err != nil {
		return nil, err
	}
	timed := m.runs[1] // the one before it warms up, and measuring memory disturbs the one after it
	admitted := float64(timed.Answered + timed.Failed)
	reached, refused := 100*admitted/(rate*timed.Seconds+1), 100*float64(timed.Refused)/(admitted+float64(timed.Refused))
	m.noteRates(rows)
	rows[0].Targets = []report.Target{report.AtLeast("share of the limit", reached, 95, "%"), report.AtMost("share of 429s", refused, 1, "%")}
	return rows, nil
}

// saving adds a new directory for saved results to the arguments. It is beside the output, so the contest removes it.
func saving(args func(output string) []string) func(output string) []string {
	return func(output string) []string { return append(args(output), "--saved", output+".saved") }
}

// mock is a process that serves package service, and a file of the items to ask it for.
type mock struct {
	process *exec.Cmd
	address string
	input   string
	lines   int64
	runs    []service.Counts // one for each run of a contestant
}

// startMock starts the service with some flags. The caller must stop it.
func startMock(ctx context.Context, c Config, lines int64, flags ...string) (m *mock, err error) {
	m = &mock{lines: lines, process: exec.CommandContext(ctx, c.bin("service"), flags...)}
	if m.input, err = filepath.Abs(filepath.Join(c.data(), fmt.Sprintf("items-%d.txt", lines))); err != nil {
		return nil, err
	}
	var text []byte
	for i := range lines {
		text = fmt.Appendf(text, "item-%d\n", i)
	}
	if err := errors.Join(os.MkdirAll(c.data(), 0o755), os.WriteFile(m.input, text, 0o644)); err != nil {
		return nil, err
	}
	m.process.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	out, err := m.process.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := m.process.Start(); err != nil {
		return nil, err
	}
	if _, err := fmt.Fscanln(out, &m.address); err != nil {
		return nil, errors.Join(fmt.Errorf("read the address of the mock service: %w", err), m.stop())
	}
	return m, nil
}

func (m *mock) args(flags ...string) func(output string) []string {
	return inputOutput(m.input, append(flags, "--url", "http://"+m.address+"/item?id={}")...)
}

// expect returns the Background of a contestant. It fails unless the service has answered exactly one call for each line in the contestant's
// first run, and so many calls in each later run.
func (m *mock) expect(later int64) func(context.Context) error {
	want := m.lines
	return func(ctx context.Context) error {
		<-ctx.Done()
		got, err := m.counts(context.WithoutCancel(ctx))
		if err == nil && (got.Answered != want || got.Items != want) {
			err = fmt.Errorf("the service has answered %d calls for %d items, want %d", got.Answered, got.Items, want)
		}
		m.runs, want = append(m.runs, got), later
		return err
	}
}

func (m *mock) counts(ctx context.Context) (counts service.Counts, err error) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+m.address+"/counts", nil)
	if err != nil {
		return counts, err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return counts, err
	}
	defer response.Body.Close()
	err = json.NewDecoder(response.Body).Decode(&counts)
	return counts, err
}

// noteRates adds the throughput of whole runs to their rows.
func (m *mock) noteRates(rows []report.Row) {
	for i := range rows {
		rows[i].Notes = []string{fmt.Sprintf("%.0f lines a second", float64(m.lines)/rows[i].Seconds)}
	}
}

func (m *mock) stop() error {
	err := m.process.Process.Kill()
	m.process.Wait() //nolint:errcheck // it was killed
	return err
}
