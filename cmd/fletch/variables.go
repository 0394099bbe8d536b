package main

import (
	"fmt"
	"io"
	"regexp"

	"github.com/urfave/cli/v2"

	"fletch/cmd/fletch/internal/build"
	"fletch/internal/base/diag/failpoint"
	"fletch/internal/base/text/spelling"
	"fletch/local"
)

// warnUnknownVariables prints a warning for each variable FLETCH_* that no command reads.
func warnUnknownVariables(a *cli.App, environ []string, stderr io.Writer) {
	for _, s := range spelling.Strays(environ, variables(a)) {
		fmt.Fprintf(stderr, "warning: %s\n", s)
	}
}

// variableInUsage finds the variable in a flag's help.
var variableInUsage = regexp.MustCompile(`\[\$(\w+)\]$`)

// variables returns the names of all variables that commands read.
func variables(a *cli.App) []string {
	names := []string{reportEnv, build.RootEnv, failpoint.Variable, local.StatusEnv, local.RunsEnv}
	for _, s := range local.Settings {
		names = append(names, s.Env)
	}
	for _, f := range flagsOf(a.Flags, a.Commands) {
		documented, ok := f.(cli.DocGenerationFlag)
		if !ok {
			continue
		}
		if found := variableInUsage.FindStringSubmatch(documented.GetUsage()); found != nil {
			names = append(names, found[1])
		}
	}
	return names
}
