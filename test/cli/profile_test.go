package cli

import (
	"fmt"

	"github.com/google/pprof/profile"
	"github.com/rogpeppe/go-internal/testscript"
)

// printSamples is the command
//
//	samples FILE
//
// which checks a CPU profile, and prints a line for each sample: its stage and its functions, the innermost first.
func printSamples(ts *testscript.TestScript, _ bool, args []string) {
	if len(args) != 1 {
		ts.Fatalf("usage: samples FILE")
	}
	p, err := profile.ParseData([]byte(ts.ReadFile(args[0])))
	ts.Check(err)
	fmt.Fprintln(ts.Stdout(), p.PeriodType.Type)
	for _, s := range p.Sample {
		fmt.Fprint(ts.Stdout(), "stage", s.Label["stage"])
		for _, l := range s.Location {
			for _, line := range l.Line {
				fmt.Fprint(ts.Stdout(), " ", line.Function.Name)
			}
		}
		fmt.Fprintln(ts.Stdout())
	}
}
