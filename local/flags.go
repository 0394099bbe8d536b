package local

import (
	"flag"
	"fmt"

	"fletch/internal/base/plan/jobflags"
	"fletch/internal/base/text/spelling"
)

// Parse parses the arguments of a job that takes only flags. Package flag stops at the first argument that is not a
// flag, so a job that uses it directly would ignore all flags after that.
func Parse(flags *flag.FlagSet, args []string) error {
	if err := flags.Parse(args); err != nil {
		return err
	}
	if flags.NArg() > 0 {
		return fmt.Errorf("unexpected argument %q: --help lists the flags of %s", flags.Arg(0), flags.Name())
	}
	jobflags.Parsed(flags, args)
	return nil
}

// withFlagHint adds advice to an error about an unknown flag if the flag is a setting of Fletch.
func withFlagHint(err error, launched bool, runs runsCommand) error {
	name := spelling.UnknownFlag(err)
	for i := range Settings {
		s := &Settings[i]
		switch {
		case s.Flag != name:
		case launched && runs.verb != "":
			return fmt.Errorf("%w: flags of Fletch must precede the job: see fletch runs %s --help", err, runs.verb)
		case launched:
			return fmt.Errorf("%w: --%[2]s is a flag of Fletch and must precede the job: fletch run --%[2]s JOB", err, name)
		case s.Switch:
			return fmt.Errorf("%w: it is a flag of fletch run; here, set the variable %s=1", err, s.Env)
		default:
			return fmt.Errorf("%w: it is a flag of fletch run; here, set the variable %s", err, s.Env)
		}
	}
	return err
}

// misspelt returns the environment variables that look like misspelt settings of a standalone program. Other variables may be meant for the
// command fletch.
func misspelt(environ []string) []spelling.Stray {
	own := []string{RunsEnv}
	for i := range Settings {
		own = append(own, Settings[i].Env)
	}
	return spelling.Strays(environ, own)
}
