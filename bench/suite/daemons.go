package suite

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"syscall"
	"time"

	"fletch/bench/contest"
	"fletch/test/loopback"
)

// daemons are a master and two workers that are started one by one, without a secret, so that a proxy can read
// their requests.
type daemons struct {
	name, program, dir string
	env                []string
	running            []*exec.Cmd // the master is the first
	// advertise returns the address under which others reach a worker.
	advertise func(address string) (string, error)
}

// start starts the processes. Call stop afterwards, also after an error.
func (d *daemons) start(ctx context.Context, c Config) (err error) {
	if d.dir, err = os.MkdirTemp(c.Work, "cluster-"); err != nil {
		return err
	}
	if d.dir, err = filepath.Abs(d.dir); err != nil {
		return err
	}
	d.program = c.bin("fletch")
	d.env = []string{"XDG_CONFIG_HOME=" + d.dir, "XDG_STATE_HOME=" + d.dir, "FLETCH_INSECURE=true"} // ignores the user's secret
	for _, id := range []string{"m1", "w1", "w2"} {
		address := loopback.Address()
		args := []string{"worker", "--parallelism", strconv.Itoa(max(1, runtime.GOMAXPROCS(0)/2))}
		if len(d.running) == 0 {
			args = []string{"master", "--peers", id + "=" + address}
			d.env = append(d.env, "FLETCH_MASTER="+address)
		} else {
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
