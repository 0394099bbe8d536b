package browser

import (
	"fmt"
	"strings"
	"testing"
)

// TestLoop reads the page of a job whose second stage is a loop of 300 rounds.
func TestLoop(t *testing.T) {
	lines := []string{
		strings.NewReplacer(`"OP"`, `"Iterate","max_rounds":500`, `"after":[0]`, `"after":[0],"loop":1`).Replace(begin),
		`{"event":"stage","at":0,"stage":0,"tasks":1}`, attempt{time: 100}.line(),
	}
	for round := range 300 {
		start := 100 + 10*round
		lines = append(lines, fmt.Sprintf(`{"event":"stage","at":%d,"stage":1,"tasks":1,"earlier":%d}`, 1000*start, round),
			attempt{stage: 1, worker: "w1", start: start, time: 9, rowsIn: 10}.line(),
			fmt.Sprintf(`{"event":"round","loop":1,"rounds":%d,"ended":%t,"converged":%[2]t}`, round+1, round == 299))
	}
	b := openReport(t, append(lines, `{"event":"end","at":3100000,"job":{"id":"j-1","name":"j","state":"succeeded","stages":[],"seconds":3.1}}`))
	b.sees("a loop of stage 1: converged after 300 rounds", "300 tasks")
}
