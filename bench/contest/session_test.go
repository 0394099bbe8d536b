package contest

import (
	"os"
	"strings"
	"testing"
	"time"
)

// inSession returns a contest for a session that runs a shell script in each turn. The path of the output is $output.
func inSession(t *testing.T, text string) Contest {
	t.Helper()
	t.Setenv("INPUT", input)
	scratch := t.TempDir()
	session, err := StartSession(t.Context(), scratch, "/bin/sh", "-c", `while IFS='"' read -r _ output _; do `+text+`; done`)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := session.Close(); err != nil {
			t.Error(err)
		}
		if left, err := os.ReadDir(scratch); err != nil || len(left) > 0 {
			t.Errorf("temporary files are left behind: %v %v", left, err)
		}
	})
	c, _ := newContest(t, Contestant{Name: "session", Session: session, Args: func(output string) []string { return []string{output} }})
	return c
}

func TestSessionTakesAllTurns(t *testing.T) {
	c := inSession(t, `printf %s "$INPUT" > "$output"; touch "$TMPDIR/kept"; turn=$((turn + 1)); echo a warning >&2; echo took ${turn}s`)
	scores, err := c.Run(t.Context())
	if err != nil || scores[0].Wall != 2500*time.Millisecond || scores[0].PeakBytes <= 0 {
		t.Errorf("scores %+v, error %v", scores, err)
	}
}

func TestSessionsThatFail(t *testing.T) {
	for _, test := range []struct {
		name, script, want string
		timeout            time.Duration
	}{
		{"it ends", `echo out of luck >&2; exit 3`, "EOF\nout of luck", time.Minute},
		{"it has no result", `echo took 1s`, "no such file", time.Minute},
		{"it hangs with a child", `tail -f /dev/null`, "took longer than 100ms", 100 * time.Millisecond},
	} {
		t.Run(test.name, func(t *testing.T) {
			c := inSession(t, test.script)
			c.Timeout = test.timeout
			if _, err := c.Run(t.Context()); err == nil || !strings.Contains(err.Error(), test.want) {
				t.Errorf("error %v\nwant one with %q", err, test.want)
			}
		})
	}
}
