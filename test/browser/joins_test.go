package browser

import (
	"strings"
	"testing"
)

// TestJoins reads the joins in a report. The names of their inputs are text, whatever they look like.
func TestJoins(t *testing.T) {
	const joins = `[{"operator":"JoinAll","site":"main.go:7","inputs":[{"name":"<i>Nation</i>","rows":1,"joined_rows":0},` +
		`{"name":"Customer","rows":150000,"joined_rows":6000,"filters":[{"keys_of":"<i>Nation</i>","dropped":144000},` +
		`{"keys_of":"Order","dropped":7,"after_join":true}]},{"name":"Order","rows":9,"joined_rows":8}]}]`
	b := openReport(t, []string{
		strings.Replace(begin, "OP", "JoinAll", 1),
		`{"event":"end","at":500000,"job":{"state":"succeeded","stages":[],"seconds":0.5,"joins":` + joins + `}}`,
	})
	b.sees(`Joins\s+JoinAll main.go:7`, `1\s+<i>Nation</i>\s+1\s+2\s+Customer\s+150,000\s+6,000\s+144,000 by the keys of <i>Nation</i>`,
		`7 joined rows by the keys of Order\s+3\s+Order\s+9\s+8`)
}
