package harness

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"fletch/client"
	"fletch/report"
)

// Result is the result of a command.
type Result struct {
	Code           int // its exit code
	Stdout, Stderr string
}

// command returns fletch with these arguments, in the environment of a cluster if there is one.
func (p *Program) command(ctx context.Context, c *Cluster, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, p.path, args...)
	cmd.Dir, cmd.Env = p.dir, p.environment[:len(p.environment):len(p.environment)]
	if c != nil {
		cmd.Env = append(append(cmd.Env, c.environment...), "FLETCH_MASTER="+c.Addresses())
	}
	cmd.WaitDelay = Timeout
	return cmd
}

func (p *Program) execute(ctx context.Context, c *Cluster, args ...string) (Result, error) {
	cmd := p.command(ctx, c, args...)
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	err := cmd.Run()
	r := Result{cmd.ProcessState.ExitCode(), stdout.String(), stderr.String()}
	if _, ended := errors.AsType[*exec.ExitError](err); ended && ctx.Err() == nil {
		err = nil
	}
	if err != nil {
		err = fmt.Errorf("fletch %s: %w\n%s", strings.Join(args, " "), err, r.Stderr)
	}
	return r, err
}

// Command returns a command that talks to the cluster.
func (c *Cluster) Command(ctx context.Context, args ...string) *exec.Cmd {
	return c.program.command(ctx, c, args...)
}

// Execute runs fletch. It returns an error only if there is no exit code.
func (c *Cluster) Execute(args ...string) (Result, error) {
	ctx, cancel := context.WithTimeout(context.Background(), Timeout)
	defer cancel()
	return c.program.execute(ctx, c, args...)
}

// Run runs fletch and checks its exit code.
func (c *Cluster) Run(t *testing.T, code int, args ...string) Result {
	t.Helper()
	r, err := c.Execute(args...)
	Must(t, err)
	if r.Code != code {
		t.Fatalf("fletch %s: exit code %d, want %d\n%s%s", strings.Join(args, " "), r.Code, code, r.Stdout, r.Stderr)
	}
	return r
}

// Complains checks that fletch ends with an exit code and a message.
func (c *Cluster) Complains(t *testing.T, code int, pattern string, args ...string) {
	t.Helper()
	if r := c.Run(t, code, args...); !regexp.MustCompile(`(?s)\nerror: .*` + pattern).MatchString("\n" + r.Stderr) {
		t.Errorf("fletch %s: no error that matches %q\n%s", strings.Join(args, " "), pattern, r.Stderr)
	}
}

// Detach submits a job and returns its ID.
func (c *Cluster) Detach(t *testing.T, args ...string) string {
	t.Helper()
	return strings.TrimSpace(c.Run(t, 0, append([]string{"submit", "--detach"}, args...)...).Stdout)
}

// Job returns the state of a job.
func (c *Cluster) Job(t *testing.T, id string) (j report.Job) {
	t.Helper()
	Must(t, json.Unmarshal([]byte(c.Run(t, 0, "job", "status", "--json", id).Stdout), &j))
	return j
}

// Status returns the state of the cluster.
func (c *Cluster) Status(t *testing.T) (s client.Status) {
	t.Helper()
	Must(t, json.Unmarshal([]byte(c.Run(t, 0, "cluster", "status", "--json").Stdout), &s))
	return s
}

// Serve starts a command that serves until it is interrupted, and returns the first line that it prints. The command ends with the test.
func (c *Cluster) Serve(t *testing.T, args ...string) (line string) {
	t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	cmd := c.Command(ctx, args...)
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	out, err := cmd.StdoutPipe()
	Must(t, err)
	Must(t, cmd.Start())
	t.Cleanup(func() {
		cancel()
		if err := cmd.Wait(); err != nil && cmd.ProcessState.ExitCode() != 0 {
			t.Errorf("fletch %s: %v", strings.Join(args, " "), err)
		}
	})
	line, err = bufio.NewReader(out).ReadString('\n')
	Must(t, err)
	return strings.TrimSpace(line)
}
