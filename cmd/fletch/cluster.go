package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/urfave/cli/v2"

	"fletch/client"
	"fletch/cmd/fletch/internal/cluster"
	"fletch/cmd/fletch/internal/config"
	"fletch/cmd/fletch/internal/userdir"
	"fletch/internal/base/sys/machine"
	"fletch/internal/base/sys/platform"
	"fletch/internal/base/text/terminal"
	"fletch/internal/base/text/units"
	"fletch/internal/cluster/plugins"
)

func clusterCommand() *cli.Command {
	return group("cluster", "run a cluster of processes on this machine", clusterUpCommand(), clusterDownCommand(), clusterStatusCommand())
}

// clusterSettings describe a local cluster.
type clusterSettings struct{ cluster.Config }

func (s *clusterSettings) section() config.Section {
	return config.Section{Name: "cluster", Settings: []config.Setting{
		s.dirSetting(),
		{Name: "masters", Usage: "start `N` masters: 1, 3 or 5 (default: 3; fixed once the cluster exists)", Value: config.Count(&s.Masters, 1, 9)},
		{Name: "workers", Usage: "start `N` workers (default: the previous number; at first 4)", Value: config.Count(&s.Workers, 1, 256)},
		{Name: "memory", Usage: "let all workers together use `SIZE` (default: the previous value; at first half of the memory)", Value: config.Size(&s.MemoryBytes, machine.LeastMemory, 1<<60)},
		{Name: "slots", Usage: "run up to `N` attempts on a worker (default: the previous value; at first 2 for each core of the worker's share, or 1 if workers share cores)", Value: config.Count(&s.Slots, 1, 1<<14)},
		// Only a flag, because FLETCH_PARALLELISM may be set for jobs that run in one process.
		{Name: "parallelism", Usage: "let a job use `N` cores at a time on a worker (default: the previous value; at first an equal share of the cores)", Value: config.Count(&s.Parallelism, 1, 4096), FlagOnly: true},
	}}
}

func (s *clusterSettings) dirSetting() config.Setting {
	return config.Setting{Name: "dir", Usage: "store all data in `DIR` (default: fletch/cluster in $XDG_STATE_HOME)", Value: config.Text(&s.Dir)}
}

// defaults completes the settings.
func (s *clusterSettings) defaults() (err error) {
	if s.Dir == "" {
		s.Dir, err = cluster.DefaultDir()
		return err
	}
	s.Dir, err = filepath.Abs(s.Dir)
	return err
}

// upTimeout is how long a local cluster may take to become ready.
const upTimeout = 30 * time.Second

func clusterUpCommand() *cli.Command {
	s := clusterSettings{cluster.Config{Cores: runtime.GOMAXPROCS(0), Wait: upTimeout}}
	var out output
	return command(&cli.Command{Name: "up", Usage: "start a cluster in the background",
		Description: `The command waits until the cluster is ready and prints the addresses. All other commands
find the cluster by themselves, unless you start it with another --dir. Processes that are already
running continue. After a down, the cluster continues with its jobs' history. All processes
accept connections only from this machine.

To add a worker with labels, run fletch worker --labels LABELS --master ADDRESSES, with the
addresses of the masters.`,
	},
		func(c *cli.Context) (err error) {
			if err := cmp.Or(platform.RequireLinux("a local cluster"), s.defaults()); err != nil {
				return err
			}
			if s.Program, err = os.Executable(); err != nil {
				return err
			}
			if variable, err := plugins.SumVariable(plugins.ThisFile, userdir.ProgramSum); err == nil {
				s.Env = []string{variable} // without it, each process hashes the program
			}
			ctx, stop := interruptible(c)
			defer stop()
			r, err := cluster.Up(ctx, s.Config)
			if err != nil {
				if !errors.As(err, new(*terminal.UsageError)) && cluster.Outdated(s.Dir) {
					err = fmt.Errorf("%w\n\nprocesses of this cluster run another build of fletch, which may not understand this one: restart it with %s", err, restart(s.Dir))
				}
				return err
			}
			if cluster.Outdated(s.Dir) {
				fmt.Fprintf(c.App.ErrWriter, "warning: the cluster runs another build of fletch than this one: restart it with %s\n", restart(s.Dir))
			}
			warnUnconfined(c.App.ErrWriter, r)
			return printResult(c, out, r, printUp)
		}, s.section(), out.section())
}

// restart returns the commands that restart a local cluster with this program, and with variables given as NAME=value.
func restart(dir string, variables ...string) string {
	up := strings.Join(append(variables, "fletch cluster up"), " ")
	if usual, err := cluster.DefaultDir(); err == nil && dir == usual {
		return "fletch cluster down && " + up
	}
	return fmt.Sprintf("fletch cluster down --dir %[1]s && %[2]s --dir %[1]s", dir, up)
}

func printUp(c *cli.Context, r *cluster.Result) error {
	var rows [][]string
	for _, p := range r.Masters {
		rows = append(rows, []string{"master", p.ID, p.Address, strconv.Itoa(p.PID)})
	}
	for _, p := range r.Workers {
		rows = append(rows, []string{"worker", p.ID, p.Address, strconv.Itoa(p.PID)})
	}
	if err := printTable(c.App.Writer, "ROLE ID ADDRESS PID", rows); err != nil {
		return err
	}
	if r.Started == 0 {
		fmt.Fprintln(c.App.ErrWriter, "\nthe cluster was already running; its processes keep their settings until you restart it")
	}
	page, err := localDashboardURL(r.Addresses())
	if err != nil {
		return err
	}
	fmt.Fprintf(c.App.ErrWriter, "\nsee the cluster and its jobs in a browser:\n  %s\n", page)
	if dir, err := cluster.DefaultDir(); err != nil || dir != r.Dir {
		fmt.Fprintf(c.App.ErrWriter, "\nto let other commands find the cluster, set its masters:\n  export FLETCH_MASTER=%s\n", strings.Join(r.Addresses(), ","))
	}
	return nil
}

func clusterDownCommand() *cli.Command {
	var s clusterSettings
	var out output
	var remove bool
	return command(&cli.Command{Name: "down", Usage: "stop the cluster that up started"},
		func(c *cli.Context) error {
			if err := s.defaults(); err != nil {
				return err
			}
			ctx, stop := interruptible(c)
			defer stop()
			e, err := cluster.Down(ctx, s.Dir, remove)
			if err != nil {
				return err
			}
			return printResult(c, out, e, printDown)
		}, config.Section{Name: "cluster", Settings: []config.Setting{
			s.dirSetting(),
			{Name: "delete", Usage: "delete the cluster's data: its jobs' history, plugins and logs", Value: config.Switch(&remove), FlagOnly: true},
		}}, out.section())
}

func printDown(c *cli.Context, e *cluster.Ended) error {
	w := c.App.ErrWriter
	if len(e.Stopped) == 0 {
		fmt.Fprintf(w, "no cluster is running in %s\n", e.Dir)
	} else {
		fmt.Fprintf(w, "stopped %s\n", strings.Join(e.Stopped, ", "))
	}
	if len(e.Killed) > 0 {
		fmt.Fprintf(w, "killed %s, which did not end in time\n", strings.Join(e.Killed, ", "))
	}
	if e.Deleted {
		fmt.Fprintf(w, "deleted the cluster's data in %s\n", e.Dir)
	}
	return nil
}

func clusterStatusCommand() *cli.Command {
	var s clusterSettings
	var to clientSettings
	var out output
	return command(&cli.Command{Name: "status", Usage: "show masters, workers and jobs"},
		func(c *cli.Context) (err error) {
			if err := s.defaults(); err != nil {
				return err
			}
			if len(to.masters) == 0 {
				if to.masters, err = cluster.Running(s.Dir); len(to.masters) == 0 {
					return cmp.Or(err, errNoCluster) // connect would try the default directory
				}
			}
			return to.withClient(c, func(ctx context.Context, cl *client.Client) error { return showStatus(ctx, c, cl, out) })
		}, config.Section{Name: "cluster", Settings: []config.Setting{s.dirSetting()}}, to.section(), out.section())
}

// showStatus prints what a master reports, even if there is no leader.
func showStatus(ctx context.Context, c *cli.Context, cl *client.Client, out output) error {
	s, err := cl.Status(ctx)
	if err != nil && len(s.Masters) == 0 {
		return err
	}
	return errors.Join(printResult(c, out, &s, printStatus), err)
}

func printStatus(c *cli.Context, s *client.Status) error {
	w := c.App.Writer
	fmt.Fprintf(w, "cluster %s\n\n", terminal.Line(s.Cluster))
	if err := printMasters(c, s.Masters); err != nil {
		return err
	}
	fmt.Fprintln(w)
	if err := printWorkers(c, s.Workers); err != nil || len(s.Jobs) == 0 {
		return err
	}
	fmt.Fprintln(w)
	return printJobs(c, s.Jobs)
}

func printMasters(c *cli.Context, masters []client.Master) error {
	var rows [][]string
	for _, m := range masters {
		role := "follower"
		switch {
		case m.Leader:
			role = "leader"
		case !m.Reachable:
			role = "no answer"
		}
		rows = append(rows, []string{m.ID, m.Address, number(m.PID), role})
	}
	return printTable(c.App.Writer, "MASTER ADDRESS PID ROLE", rows)
}

func printWorkers(c *cli.Context, workers []client.Worker) error {
	var rows [][]string
	for _, w := range workers {
		rows = append(rows, []string{
			w.ID, w.Address, number(w.PID), strconv.Itoa(w.Slots), strconv.Itoa(w.Running),
			units.Memory(w.MemoryBytes), fmt.Sprintf("%.1f s ago", w.HeardSeconds), cmp.Or(w.Build, "-"), sandboxStatus(&w), w.StateText(),
		})
	}
	header := "WORKER ADDRESS PID SLOTS RUNNING MEMORY HEARD BUILD SANDBOX STATE"
	if slices.ContainsFunc(workers, func(w client.Worker) bool { return w.Labels != "" }) {
		header += " LABELS"
		for i, w := range workers {
			labels := cmp.Or(string(w.Labels), "-")
			if w.Dedicated {
				labels += " (dedicated)"
			}
			rows[i] = append(rows[i], labels)
		}
	}
	if err := printTable(c.App.Writer, header, rows); err != nil {
		return err
	}
	for _, w := range workers {
		if w.Reason != "" {
			fmt.Fprintf(c.App.Writer, "\n%s gets no work: %s\n", w.ID, terminal.Line(w.Reason))
		}
		if w.Unconfined != "" {
			fmt.Fprintf(c.App.Writer, "\njobs on %s can read the data of other jobs and the cluster's secret: %s\n", w.ID, terminal.Line(w.Unconfined))
		}
	}
	return nil
}

// number returns a number as text, or a dash if it is unknown.
func number(n int) string {
	if n == 0 {
		return "-"
	}
	return strconv.Itoa(n)
}
