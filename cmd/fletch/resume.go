package main

import (
	"slices"

	"github.com/urfave/cli/v2"

	"fletch/internal/driver/render"
)

// commandLine is the key under which the App's Metadata has the words of the command line.
const commandLine = "command line"

// resumeHint returns the lines with the command that resumes the job of this one, or "" if the job has no checkpoint directory. The command
// names the directory, because the default one may depend on the time. A run with a name needs no other command.
func resumeHint(c *cli.Context, runID, dir string) string {
	if runID != "" {
		return "\nto continue the run, repeat the command\n"
	}
	words, _ := c.App.Metadata[commandLine].([]string)
	at := slices.Index(words, c.Command.Name) + 1
	if dir == "" || at == 0 {
		return ""
	}
	var flags []string
	if !c.IsSet("resume") {
		flags = append(flags, "--resume")
	}
	if !c.IsSet("checkpoints") {
		flags = append(flags, "--checkpoints", dir)
	}
	return render.ResumeHint(slices.Concat(words[:at], flags, words[at:]))
}
