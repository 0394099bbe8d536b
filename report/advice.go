package report

import (
	"fmt"
	"io"
	"strings"

	"fletch/internal/text/terminal"
)

// Advice names something that has made a job slow, and says what to do about it.
type Advice struct {
	Kind    string  `json:"kind"` // docs/reference/dashboard.md lists them
	Text    string  `json:"text"`
	Stage   int     `json:"stage"`   // or WholeJob
	Seconds float64 `json:"seconds"` // an estimate of the delay; zero if there is none
}

// WholeJob is the stage of advice that is about no stage in particular.
const WholeJob = -1

// adviceColumns is the width at which advice is wrapped.
const adviceColumns = 100

func writeAdvice(w io.Writer, all []Advice) {
	if len(all) > 0 {
		fmt.Fprint(w, "\nwhat to do\n")
	}
	for _, a := range all {
		line := "  -"
		for word := range strings.FieldsSeq(terminal.Line(a.Text)) {
			if columns(line)+1+columns(word) > adviceColumns {
				fmt.Fprintln(w, line)
				line = "   "
			}
			line += " " + word
		}
		fmt.Fprintln(w, line)
	}
}
