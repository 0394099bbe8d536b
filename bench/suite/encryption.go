package suite

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"syscall"
	"time"

	"fletch/bench/contest"
	"fletch/bench/report"
	"fletch/test/loopback"
)

// encryption compares a cluster that has a secret with an open one, on this machine. Then it measures what encryption costs between
// machines.
func encryption(ctx context.Context, c Config) (rows []report.Row, err error) {
	words, err := text(ctx, c, c.Bytes)
	if err != nil {
		return nil, err
	}
	unsorted, bytes, err := lines(ctx, c, 1e9)
	if err != nil {
		return nil, err
	}
	counter, err := buildPlugin(ctx, c, "examples/wordcount")
	if err != nil {
		return nil, err
	}
	sorter, err := buildPlugin(ctx, c, "examples/terasort")
	if err != nil {
		return nil, err
	}
	open, encrypted := &daemons{name: "open"}, &daemons{name: "encrypted"}
	defer func() { err = errors.Join(err, open.stop(), encrypted.stop()) }()
	if err := errors.Join(open.start(ctx, c, false), encrypted.start(ctx, c, true)); err != nil {
		return nil, err
	}
	for _, job := range []struct {
		name, plugin, input string
		bytes               int64
		judge               contest.Judge
	}{{"word count", counter, words, c.Bytes, keysAndValues()}, {"sort", sorter, unsorted, bytes, &contest.Same{}}} {
		both, err := run(ctx, c, job.name+" "+size(job.bytes), job.bytes, job.judge, open.contestant(job.plugin, job.input), encrypted.contestant(job.plugin, job.input))
		if err != nil {
			return rows, err
		}
		both[1].Targets = []report.Target{report.AtMost("time of "+open.name, both[1].Seconds/both[0].Seconds, 1.03, "times")}
		rows = append(rows, both...)
	}
	connection, err := connections(ctx, c)
	return append(rows, connection...), err
}

// connections measures how fast one connection carries blocks, with both ends on this machine.
func connections(ctx context.Context, c Config) (rows []report.Row, err error) {
	m := microBenchmark{pkg: "./internal/base/auth/trust", metric: "MB/s"}
	out, err := goRun(ctx, c.Repository, "test", "-run", "^$", "-bench", "^BenchmarkBytes$", "-count", strconv.Itoa(c.Rounds), m.pkg)
	if err != nil {
		return nil, err
	}
	for _, name := range []string{"plain", "encrypted"} {
		row := report.Row{Benchmark: "one connection", Contestant: name}
		if row.Rate, err = m.median(out, "BenchmarkBytes/"+name); err != nil {
			return nil, err
		}
		rows = append(rows, row)
	}
	return rows, nil
}

// daemons are a master and two workers that are started one by one, because fletch cluster up can't start a cluster without a secret.
type daemons struct {
	name, program, dir string
	env                []string
	running            []*exec.Cmd // the master is the first
	// advertise, if set, returns the address under which others reach a worker.
	advertise func(address string) (string, error)
}

// start starts the processes. Call stop afterwards, also after an error.
func (d *daemons) start(ctx context.Context, c Config, secret bool) (err error) {
	if d.dir, err = os.MkdirTemp(c.Work, "cluster-"); err != nil {
		return err
	}
	if d.dir, err = filepath.Abs(d.dir); err != nil {
		return err
	}
	d.program = c.bin("fletch")
	d.env = []string{"XDG_CONFIG_HOME=" + d.dir, "XDG_STATE_HOME=" + d.dir, "FLETCH_INSECURE=" + strconv.FormatBool(!secret)} // ignores the user's secret
	if secret {
		file := filepath.Join(d.dir, "secret")
		if out, err := d.command(ctx, "secret", "create", file).CombinedOutput(); err != nil {
			return fmt.Errorf("create a secret: %w\n%s", err, out)
		}
		d.env = append(d.env, "FLETCH_SECRET="+file)
	}
	for _, id := range []string{"m1", "w1", "w2"} {
		address := loopback.Address()
		args := []string{"worker", "--parallelism", strconv.Itoa(max(1, runtime.GOMAXPROCS(0)/2))}
		if len(d.running) == 0 {
			args = []string{"master", "--peers", id + "=" + address}
			d.env = append(d.env, "FLETCH_MASTER="+address)
		} else if d.advertise != nil {
			public, err := d.advertise(address)
			if err != nil {
				return err
			}
			args = append(args, "--advertise", public)
		}
		cmd := d.command(ctx, append(args, "--id", id, "--listen", address, "--dir", filepath.Join(d.dir, id), "--log-level", "error")...)
		cmd.Stderr, cmd.SysProcAttr = c.Progress, &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
		if err := cmd.Start(); err != nil {
			return err
		}
		d.running = append(d.running, cmd)
	}
	return nil // the warm-up round waits until they are ready
}

func (d *daemons) command(ctx context.Context, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, d.program, args...)
	cmd.Env = append(os.Environ(), d.env...)
	return cmd
}

func (d *daemons) contestant(plugin, input string) contest.Contestant {
	workers := []int{d.running[1].Process.Pid, d.running[2].Process.Pid}
	return contest.Contestant{Name: d.name, Program: d.program, Env: d.env, Servers: workers, Args: func(output string) []string {
		return append([]string{"submit", plugin}, inputOutput(input)(output)...)
	}}
}

// stop stops the workers and then the master, and removes their files.
func (d *daemons) stop() (err error) {
	for _, cmd := range slices.Backward(d.running) {
		kill := time.AfterFunc(stopTimeout, func() { cmd.Process.Kill() }) //nolint:errcheck // Wait reports it
		err = errors.Join(err, cmd.Process.Signal(syscall.SIGTERM), cmd.Wait())
		kill.Stop()
	}
	if d.dir == "" {
		return err
	}
	return errors.Join(err, os.RemoveAll(d.dir))
}
