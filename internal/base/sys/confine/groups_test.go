//go:build kernel

package confine

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
)

// TestGroups needs a kernel whose control groups nobody else uses: make kernel starts one.
func TestGroups(t *testing.T) {
	groups, err := NewGroups(256 << 20)
	if err != nil {
		t.Fatal(err)
	}
	run := func(sandbox bool, args ...string) (output string, oomKilled bool) {
		t.Helper()
		group, err := groups.New()
		if err != nil {
			t.Fatal(err)
		}
		cmd := exec.CommandContext(t.Context(), "/proc/self/exe", append([]string{"try"}, args...)...)
		group.Apply(cmd)
		if sandbox {
			var r Sandbox
			group.MaskOthers(&r)
			if err := Prepare(cmd, r, self...); err != nil {
				t.Fatal(err)
			}
		}
		text, err := cmd.CombinedOutput()
		if _, ended := errors.AsType[*exec.ExitError](err); err != nil && !ended {
			t.Fatal(err)
		}
		oomKilled = group.OOMKilled()
		if err := group.Close(); err != nil {
			t.Error(err)
		}
		return string(text), oomKilled
	}
	for _, sandbox := range []bool{true, false} {
		if output, oomKilled := run(sandbox, "allocate", "128"); output != "done\n" || oomKilled {
			t.Errorf("in a sandbox %v, with little memory: %q, %v", sandbox, output, oomKilled)
		}
		if output, oomKilled := run(sandbox, "allocate", "512"); output != "" || !oomKilled {
			t.Errorf("in a sandbox %v, with too much memory: %q, %v", sandbox, output, oomKilled)
		}
		if output, oomKilled := run(sandbox, "fork"); !strings.Contains(output, fmt.Sprintf("a job may have %d processes and threads", MaxProcesses)) || oomKilled {
			t.Errorf("in a sandbox %v, with too many processes: %q, %v", sandbox, output, oomKilled)
		}
	}
	if output, _ := run(true, "move", groupsRoot+"/agent"); !strings.Contains(output, "Fletch hides") {
		t.Errorf("a process in the agent's group: %q", output)
	}
	if err := groups.Close(); err != nil {
		t.Error(err)
	}
	if own, err := os.ReadFile("/proc/self/cgroup"); err != nil || !strings.HasSuffix(string(own), "0::/\n") {
		t.Errorf("this process stays in %s, %v", own, err)
	}
}
