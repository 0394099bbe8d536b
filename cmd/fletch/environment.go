package main

import (
	"io"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"fletch/internal/base/auth/mask"
	"fletch/internal/base/auth/storecreds"
	"fletch/internal/cluster/api"
	"fletch/internal/cluster/submit/jobfiles"
)

// environmentFlags returns the flags with which run and submit give a job variables, secrets and files. The flag for secrets is not --secret,
// which names the file with the cluster's secret.
func environmentFlags() []cli.Flag {
	return []cli.Flag{
		&cli.GenericFlag{Name: "env", Value: new(repeated), Usage: "give the job the variable `NAME[=VALUE]`, by default with its value here; repeatable"},
		&cli.GenericFlag{Name: "secret-env", Value: new(repeated), Usage: "give the job the secret `NAME[=@FILE]` as a variable, with its value here or in FILE, and mask it in logs and errors; repeatable"},
		&cli.GenericFlag{Name: "file", Value: new(repeated), Usage: "give the job the file or directory `PATH` below the working directory, under the same name, up to 1 GiB together; repeatable"},
	}
}

// repeated collects the values of a flag. With cli.StringSliceFlag, the help would name each flag twice.
type repeated []string

func (r *repeated) Set(value string) error {
	*r = append(*r, value)
	return nil
}

func (r *repeated) String() string { return "" }

// valuesOf returns nothing if the command lacks the flag.
func valuesOf(c *cli.Context, flag string) []string {
	if values, ok := c.Generic(flag).(*repeated); ok {
		return *values
	}
	return nil
}

// variableNames returns the names of the job's variables and secrets.
func variableNames(c *cli.Context) []string {
	given := slices.Concat(valuesOf(c, "env"), valuesOf(c, "secret-env"))
	return slices.Collect(maps.Keys(storecreds.ByName(given)))
}

// environment is what these flags say.
type environment struct {
	variables, secrets []string // NAME=value
	files              []string
}

// environmentOf reads and checks the flags. Its errors show no secret, even if the command line has one by mistake.
func environmentOf(c *cli.Context) (e environment, err error) {
	checked := &api.SubmitRequest{Args: c.Args().Tail(), Environment: &api.Environment{}}
	for _, variable := range valuesOf(c, "env") {
		if !strings.Contains(variable, "=") {
			value, set := os.LookupEnv(variable)
			if !set {
				return e, usagef("--env %s: this variable is not set: export it, or write --env %[1]s=VALUE", variable)
			}
			variable += "=" + value
		}
		e.variables, checked.Environment.Variables = append(e.variables, variable), append(checked.Environment.Variables, []byte(variable))
	}
	for _, flag := range valuesOf(c, "secret-env") {
		secret, err := readSecret(flag)
		if err != nil {
			return e, err
		}
		e.secrets, checked.Environment.Secrets = append(e.secrets, secret), append(checked.Environment.Secrets, []byte(secret))
	}
	if err := checked.CheckEnvironment(); err != nil {
		return e, usagef("%w", err)
	}
	e.files = valuesOf(c, "file")
	if _, err := jobfiles.Find(e.files); err != nil {
		return e, usagef("--file: %w", err)
	}
	return e, nil
}

// conventionalName matches what is much more likely the name of a variable than a secret that the shell has put in its place.
var conventionalName = regexp.MustCompile(`^[A-Z][A-Z_]*[0-9]?[A-Z_]*$`)

// readSecret returns NAME=value for NAME or NAME=@FILE.
func readSecret(flag string) (string, error) {
	name, source, hasSource := strings.Cut(flag, "=")
	path, isFile := strings.CutPrefix(source, "@")
	value, set := os.LookupEnv(name)
	shown := name
	if !conventionalName.MatchString(name) {
		shown = "NAME"
	}
	switch {
	case hasSource && !isFile:
		return "", usagef("--secret-env takes no value, because other users can see a command line: export the variable and write --secret-env %s, or write --secret-env %[1]s=@FILE", shown)
	case !hasSource && !set:
		return "", usagef("--secret-env %s: this variable is not set: export it and name it without $, or write --secret-env %[1]s=@FILE", shown)
	case !hasSource:
		return name + "=" + value, nil
	}
	f, err := os.Open(path)
	if err != nil {
		return "", usagef("--secret-env %s: %w", shown, err)
	}
	defer f.Close()
	text, err := io.ReadAll(io.LimitReader(f, 1<<20)) // far more than a job may have
	if err != nil {
		return "", usagef("--secret-env %s: %w", shown, err)
	}
	return name + "=" + strings.TrimRight(string(text), "\r\n"), nil
}

// process returns the variables for a process of the job on this machine.
func (e *environment) process() []string {
	if len(e.secrets) == 0 {
		return e.variables
	}
	return slices.Concat(e.variables, e.secrets, []string{mask.Names(e.secrets)})
}
