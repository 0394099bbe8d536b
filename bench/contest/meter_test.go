package contest

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"fletch/bench/proc"
)

// holder starts a process that holds the given number of bytes until the test ends.
func holder(t *testing.T, bytes string) (pid int) {
	t.Helper()
	// tail keeps its input in memory until the input ends.
	cmd := exec.CommandContext(context.Background(), "/bin/sh", "-c", `{ head -c $0 /dev/zero; echo ready >&2; read line; } | tail -c $0 > /dev/null`, bytes)
	stdin, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	stderr, err := cmd.StderrPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		stdin.Close()
		if err := cmd.Wait(); err != nil {
			t.Error(err)
		}
	})
	if line, err := bufio.NewReader(stderr).ReadString('\n'); err != nil {
		t.Fatalf("the process printed %q, %v", line, err)
	}
	return cmd.Process.Pid
}

func TestMeterSumsUpAllProcesses(t *testing.T) {
	first, second := holder(t, "20000000"), holder(t, "30000000")
	for _, test := range []struct {
		roots []int
		bytes int64
	}{{[]int{first}, 20e6}, {[]int{first, second}, 50e6}} {
		peak, err := startMeter(test.roots).stop()
		if err != nil || peak < test.bytes*9/10 || peak > test.bytes*3/2 {
			t.Errorf("processes that hold %d bytes take %d, %v", test.bytes, peak, err)
		}
	}
}

func TestPeaksOfServersCountInPlaceOfTheProgram(t *testing.T) {
	client := script("client", inOneFile)
	client.Servers = []int{holder(t, "40000000")}
	c, progress := newContest(t, client)
	scores, err := c.Run(context.Background())
	if err != nil || scores[0].PeakBytes < 36e6 || scores[0].CPU != 0 || !strings.Contains(progress.String(), "round 3 of 3") {
		t.Errorf("%+v, %v\n%s", scores, err, progress)
	}
}

func TestRoundForMemoryIsNotTimed(t *testing.T) {
	if r := (rounds{Rounds: 1, last: 2}); r.metered(1) || !r.metered(2) {
		t.Errorf("memory is watched in the timed round: %t, in the last one: %t", r.metered(1), r.metered(2))
	}
	got := summary([]Usage{{Wall: time.Second, CPU: time.Second}, {Wall: time.Hour, CPU: time.Hour, PeakBytes: 7}}, 1)
	if want := (Usage{Wall: time.Second, CPU: time.Second, PeakBytes: 7}); got != want {
		t.Errorf("%+v, want %+v", got, want)
	}
}

// Without the meter, the peak is the kernel's figure. It is known only if it exceeds the peak of this process.
func TestPeakIsExact(t *testing.T) {
	self, err := proc.StatusOf(os.Getpid())
	if err != nil {
		t.Fatal(err)
	}
	held := self.Peak + 16<<20
	usage, err := run(t.Context(), process{program: "/bin/sh", args: []string{"-c", `head -c $0 /dev/zero | tail -c $0 > /dev/null`, fmt.Sprint(held)}})
	if err != nil || usage.PeakBytes < held*9/10 {
		t.Errorf("a process that holds %d bytes: %+v, %v", held, usage, err)
	}
}
