//go:build integration

package cli

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"fletch/internal/base/sys/kerneltest"
	"fletch/test/harness"
	"fletch/test/internal/clitest"
	"fletch/test/loopback"
)

// startAsPID1 starts fletch in a new PID namespace, where it inherits a child that it has not started. It returns the file with the log.
func startAsPID1(t *testing.T, args string) (cmd *exec.Cmd, log string) {
	t.Helper()
	dir := t.TempDir()
	log = filepath.Join(dir, "log")
	cmd = exec.CommandContext(t.Context(), "sh", "-c", `sleep 1000 & exec "$0" `+args+` 2> "$1"`, clitest.Fletch(), log)
	cmd.Env = []string{"HOME=" + dir, "PATH=" + os.Getenv("PATH")}
	cmd.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags:  syscall.CLONE_NEWUSER | syscall.CLONE_NEWPID,
		UidMappings: []syscall.SysProcIDMap{{HostID: os.Getuid(), Size: 1}},
		GidMappings: []syscall.SysProcIDMap{{HostID: os.Getgid(), Size: 1}},
	}
	harness.Must(t, cmd.Start())
	return cmd, log
}

// childNamed returns the PID of a process's child, dead or alive, or zero if it has none with that name.
func childNamed(t *testing.T, parent int, name string) int {
	t.Helper()
	files, err := filepath.Glob("/proc/[0-9]*/stat")
	harness.Must(t, err)
	for _, file := range files {
		text, err := os.ReadFile(file)
		if fields := strings.Fields(string(text)); err == nil && len(fields) > 3 && fields[1] == "("+name+")" && fields[3] == strconv.Itoa(parent) {
			pid, err := strconv.Atoi(fields[0])
			harness.Must(t, err)
			return pid
		}
	}
	return 0
}

func TestPID1(t *testing.T) {
	kerneltest.NeedNamespaces(t)
	const master, worker = "master --id m --listen %[1]s --peers m=%[1]s", "worker --unconfined --master %s"
	for _, test := range []struct {
		name, args, ready string
		signal            syscall.Signal
		code              int
	}{
		{"master", master, "msg=leading", syscall.SIGTERM, 0},
		{"worker", worker, "msg=serving", syscall.SIGHUP, 128 + int(syscall.SIGHUP)},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			cmd, log := startAsPID1(t, fmt.Sprintf(test.args, loopback.Address()))
			pid := cmd.Process.Pid
			harness.Eventually(t, "the daemon runs", func() bool {
				text, err := os.ReadFile(log)
				return err == nil && strings.Contains(string(text), test.ready)
			})
			orphan := 0
			harness.Eventually(t, "the orphan runs", func() bool { orphan = childNamed(t, pid, "sleep"); return orphan != 0 })
			harness.Must(t, syscall.Kill(orphan, syscall.SIGKILL))
			harness.Eventually(t, "the orphan is reaped", func() bool { return childNamed(t, pid, "sleep") == 0 })

			harness.Must(t, cmd.Process.Signal(test.signal))
			if err := cmd.Wait(); cmd.ProcessState.ExitCode() != test.code {
				t.Errorf("after %v: %v, want exit code %d", test.signal, err, test.code)
			}
		})
	}
}

func TestPID1KeepsExitCode(t *testing.T) {
	kerneltest.NeedNamespaces(t)
	cmd, _ := startAsPID1(t, "worker --no-such-flag")
	if err := cmd.Wait(); cmd.ProcessState.ExitCode() != 2 {
		t.Errorf("%v, want exit code 2", err)
	}
}
