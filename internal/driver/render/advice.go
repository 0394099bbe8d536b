package render

import (
	"fmt"
	"io"
	"strings"

	"fletch/internal/base/text/terminal"
	"fletch/report"
)

// adviceColumns is the width at which advice is wrapped.
const adviceColumns = 100

func writeAdvice(w io.Writer, all []report.Advice) {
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
