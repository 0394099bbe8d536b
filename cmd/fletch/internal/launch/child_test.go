package launch

import (
	"errors"
	"os/exec"
	"runtime"
	"strconv"
	"strings"
	"testing"

	"fletch/local"
)

// TestEndWhilePublishing ends a child that has begun to publish its outputs. The message must not say that there are none.
func TestEndWhilePublishing(t *testing.T) {
	for name, test := range map[string]struct {
		script, last, run string
		interrupted       bool
	}{
		"killed":        {script: "kill -KILL $$"},
		"named":         {script: "exit 2", run: "monday"},
		"position":      {script: "exit 2", last: "position\n"},
		"crashed":       {script: "exit 2"},
		"terminated":    {script: "kill -TERM $$", interrupted: true},
		"second signal": {script: "exit 130", last: "ended 130\n", interrupted: true},
	} {
		output := t.TempDir() + "/out"
		status, err := statusFile()
		if err != nil {
			t.Fatal(err)
		}
		status.WriteString("output " + strconv.Quote(output) + "\npublishing words-1f\n" + test.last)
		c := &child{cmd: exec.Command("sh", "-c", test.script), status: status, config: Config{Local: local.Config{TempDir: t.TempDir(), RunID: test.run}}}
		_, err = c.outcome(c.cmd.Run(), false)
		status.Close()
		want := "_SUCCESS contains words-1f in " + output
		if name == "named" || name == "position" {
			want = "repeat the command, which writes no record twice"
		}
		if err == nil || !strings.HasSuffix(err.Error(), want) || errors.Is(err, ErrInterrupted) != test.interrupted {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// TestOwnCredentials starts a job with its own key in a shell that has a session token.
func TestOwnCredentials(t *testing.T) {
	t.Setenv("AWS_SESSION_TOKEN", "of the shell")
	script := `test "$AWS_ACCESS_KEY_ID/$AWS_SESSION_TOKEN" = own/`
	c, err := start(t.Context(), program{path: "/bin/sh", name: "sh", args: []string{"-c", script}}, Config{Env: []string{"AWS_ACCESS_KEY_ID=own"}})
	if err != nil {
		t.Fatal(err)
	}
	defer runtime.UnlockOSThread()
	if err := errors.Join(<-c.ended, c.status.Close()); err != nil {
		t.Errorf("%s: %v", script, err)
	}
}
