package replica

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"fletch/internal/base/diag/failpoint"
	"fletch/master/state"
	"fletch/test/loopback"
)

// Environment variables for the process that is killed: its data directory and its address.
const (
	victimDir     = "REPLICA_TEST_VICTIM"
	victimAddress = "REPLICA_TEST_ADDRESS"
)

// alone runs the only master of a cluster, with its data in dir, and returns it.
func alone(t *testing.T, dir, address string) *cluster {
	t.Helper()
	s := Server{ID: "m1", Address: address}
	c := &cluster{t: t, servers: []Server{s}, masters: map[string]*master{"m1": {Server: s, dir: dir}}, limits: small, tcp: true}
	c.run("m1", Config{Bootstrap: c.servers})
	t.Cleanup(c.close)
	return c
}

// TestKilledAtSnapshot kills a process after its first snapshot is written, but before the file gets its final name.
// The process is this test again, with variables that say so. The next process must have all commands that were
// answered.
func TestKilledAtSnapshot(t *testing.T) {
	if dir := os.Getenv(victimDir); dir != "" {
		if _, err := failpoint.Open(); err != nil {
			t.Fatal(err)
		}
		c := alone(t, dir, os.Getenv(victimAddress))
		for n := 1; ; n++ {
			c.fill(strconv.Itoa(n), 1)
			fmt.Println("answered", n)
		}
	}
	dir, points := filepath.Join(t.TempDir(), "m1"), t.TempDir()
	address := loopback.Address()
	if err := failpoint.Arm(points, failpoint.SnapshotWritten, failpoint.Order{Action: failpoint.Kill, Passage: 1}); err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestKilledAtSnapshot$", "-test.timeout=5m")
	cmd.Env = append(os.Environ(), victimDir+"="+dir, victimAddress+"="+address, failpoint.Variable+"="+points)
	out, err := cmd.Output()
	answered := 0
	for lines := bufio.NewScanner(strings.NewReader(string(out))); lines.Scan(); {
		_, _ = fmt.Sscanf(lines.Text(), "answered %d", &answered) // the last line may be cut off
	}
	if fired, _ := failpoint.Fired(points); err == nil || len(fired) != 1 || answered == 0 {
		t.Fatalf("%v; %v has fired; %d jobs were answered\n%s", err, fired, answered, out)
	}

	unfinished, err := filepath.Glob(filepath.Join(dir, snapshotDir, "*.tmp"))
	if err != nil || len(unfinished) != 1 {
		t.Fatalf("the process has left %v, %v", unfinished, err)
	}
	// The next process soon writes a snapshot of the same name, so only an open file shows what became of this one.
	file, err := os.Open(unfinished[0])
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	c := alone(t, dir, address)
	eventually(t, c.masters["m1"].replica, "has all jobs", func(m *state.Machine) bool { return len(m.Jobs()) >= answered })
	var info syscall.Stat_t
	if err := syscall.Fstat(int(file.Fd()), &info); err != nil || info.Nlink != 0 {
		t.Errorf("%s is left: %v", unfinished[0], err)
	}
}
