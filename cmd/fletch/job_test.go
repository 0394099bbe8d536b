package main

import (
	"regexp"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"

	"fletch/client"
)

func TestJobListHasRunsOnlyIfNamed(t *testing.T) {
	for name, want := range map[string]string{"": `USER\n.* ann\n.* bob\n$`, "mon": `RUN\n.* ann\n.* bob +mon\n$`} {
		jobs := make([]client.Job, 2)
		jobs[0].User, jobs[1].User, jobs[1].RunID = "ann", "bob", name
		var text strings.Builder
		err := printJobs(&cli.Context{App: &cli.App{Writer: &text}}, jobs)
		if err != nil || !regexp.MustCompile(want).MatchString(text.String()) {
			t.Errorf("with the run %q: %v\n%s", name, err, &text)
		}
	}
}
