package machine

import (
	"bufio"
	"errors"
	"os"
	"os/exec"
	"testing"
	"time"
)

// TestTreeUsage has an idle shell whose child computes until the kernel has charged it ten ticks, and then waits.
func TestTreeUsage(t *testing.T) {
	meter := NewMeter()
	cmd := exec.CommandContext(t.Context(), "sh", "-c",
		`(while read -r stat </proc/self/stat; set -- $stat; [ $((${14} + ${15})) -lt 10 ]; do :; done; echo; read -r end); true`)
	in, inErr := cmd.StdinPipe()
	out, outErr := cmd.StdoutPipe()
	if err := errors.Join(inErr, outErr, cmd.Start()); err != nil {
		t.Fatal(err)
	}
	_, err := bufio.NewReader(out).ReadByte()
	meter.Sample()
	if cpu, _ := meter.Read(); cpu < 9*clockTick || TreeUsage(os.Getpid(), 1).ProgramBytes == 0 {
		t.Errorf("the programs are not counted: %+v", meter)
	}
	used := TreeUsage(cmd.Process.Pid, 0).ProgramCPU
	if err = errors.Join(err, in.Close(), cmd.Wait()); err != nil || used < 10*clockTick {
		t.Errorf("the processes have used %v: %v", used, err)
	}
}

// FuzzParseStat tries names of processes, which jobs can choose.
func FuzzParseStat(f *testing.F) {
	f.Add("a) R 9 9 (b")
	f.Fuzz(func(t *testing.T, name string) {
		if got := parseStat("7 (" + name + ") S 9 9 9 9 9 9 9 9 9 9 10 20 30 40 9 9"); got != (stat{9, 300 * time.Millisecond, 700 * time.Millisecond}) || parseStat(name).cpu < 0 {
			t.Errorf("got %v and %v", got, parseStat(name))
		}
	})
}
