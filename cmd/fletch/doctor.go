package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/urfave/cli/v2"

	"fletch/cmd/fletch/internal/cluster"
	"fletch/cmd/fletch/internal/doctor"
	"fletch/internal/base/auth/trust"
	"fletch/internal/base/sys/confine"
	"fletch/local"
)

func doctorCommand() *cli.Command {
	var to clientSettings
	var out output
	return command(&cli.Command{Name: "doctor", Usage: "check what Fletch needs on this machine",
		Description: "Each check ends with ok, a warning, or a failure, and says what to do. The exit code is 1 if a check fails.",
	},
		func(c *cli.Context) error {
			ctx, stop := interruptible(c)
			defer stop()
			found := doctor.Run(ctx, checkSandbox, confine.MachineHasGroups(), to.diagnose)
			if err := context.Cause(ctx); err != nil {
				return err
			}
			if err := printResult(c, out, found, printFindings); err != nil {
				return err
			}
			for _, f := range found {
				if f.Level == doctor.Fail {
					return exitCode(local.ExitFailed)
				}
			}
			return nil
		}, to.section(), out.section())
}

func printFindings(c *cli.Context, found []doctor.Finding) error {
	var rows [][]string
	for _, f := range found {
		rows = append(rows, []string{string(f.Level), f.Check, f.Text})
	}
	return printTable(c.App.Writer, "LEVEL CHECK FOUND", rows)
}

// diagnoseTimeout is how long the cluster may take to answer if --timeout is not given.
const diagnoseTimeout = 3 * time.Second

// diagnose checks the cluster. It is fine if there is none, because jobs also run without one.
func (s *clientSettings) diagnose(ctx context.Context) (level doctor.Level, text string) {
	s.timeout = cmp.Or(s.timeout, diagnoseTimeout)
	cl, err := s.connect()
	if errors.Is(err, errNoCluster) {
		return doctor.OK, "none is named and none is running here; to start one, run fletch cluster up"
	}
	if errors.Is(err, trust.ErrWorkerOnly) {
		return doctor.Warn, "can't be checked with a worker credential: name a token with --secret"
	}
	if err != nil {
		return doctor.Fail, err.Error()
	}
	st, err := cl.Status(ctx)
	if err = errors.Join(err, cl.Close()); err != nil {
		return doctor.Fail, fmt.Sprintf("%v: check with fletch cluster status whether it is running", err)
	}
	text = fmt.Sprintf("leader %s, %d masters, %d workers", st.Leader, len(st.Masters), len(st.Workers))
	isLocal := len(s.masters) == 0
	if dir, err := cluster.DefaultDir(); err == nil && isLocal && cluster.Outdated(dir) {
		return doctor.Warn, text + ", but it runs another build of fletch than this one: restart it with " + restart(dir)
	}
	return doctor.OK, text
}
