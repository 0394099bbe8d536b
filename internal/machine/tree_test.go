package machine

import (
	"bufio"
	"errors"
	"os/exec"
	"testing"
	"time"
)

// TestTreeCPUTime has an idle shell whose child computes until the kernel has charged it ten ticks, and then waits.
func TestTreeCPUTime(t *testing.T) {
	cmd := exec.CommandContext(t.Context(), "sh", "-c",
		`(while read -r stat </proc/self/stat; set -- $stat; [ $((${14} + ${15})) -lt 10 ]; do :; done; echo; read -r end); true`)
	in, inErr := cmd.StdinPipe()
	out, outErr := cmd.StdoutPipe()
	if err := errors.Join(inErr, outErr, cmd.Start()); err != nil {
		t.Fatal(err)
	}
	_, err := bufio.NewReader(out).ReadByte()
	used := TreeCPUTime(cmd.Process.Pid)
	if err = errors.Join(err, in.Close(), cmd.Wait()); err != nil || used < 10*clockTick {
		t.Errorf("the processes have used %v: %v", used, err)
	}
}

// FuzzCPUTimeIn tries names of processes, which jobs can choose.
func FuzzCPUTimeIn(f *testing.F) {
	f.Add("a) R 9 9 (b")
	f.Fuzz(func(t *testing.T, name string) {
		if got := cpuTimeIn("7 (" + name + ") S 9 9 9 9 9 9 9 9 9 9 10 20 30 40 9 9"); got != time.Second || cpuTimeIn(name) < 0 {
			t.Errorf("got %v and %v", got, cpuTimeIn(name))
		}
	})
}
