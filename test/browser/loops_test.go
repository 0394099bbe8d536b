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
	b.sees("a loop of stage 1: converged after 300 rounds", "300 tasks", "The median round took 10 ms")
	b.click(".loop summary")
	b.sees(`round 1: 9 ms.*round 300: 10 ms`)
}

// TestLoopGoesBack has a loop of two tasks that repeats its second and third round. Later attempts take longer, so the list begins with the last.
func TestLoopGoesBack(t *testing.T) {
	lines := []string{strings.NewReplacer(`"OP"`, `"Iterate","max_rounds":3`, `"after":[0]`, `"after":[0],"loop":1`).Replace(begin)}
	for i, round := range []int{0, 1, 2, 1, 2} {
		lines = append(lines, fmt.Sprintf(`{"event":"round","loop":1,"rounds":%d}`, round),
			fmt.Sprintf(`{"event":"stage","at":%d,"stage":1,"tasks":2,"earlier":%d}`, 100_000*i, 2*i))
		for task := range 2 {
			lines = append(lines, attempt{stage: 1, task: task, worker: "w1", start: 100 * i, time: 50 + i, rowsIn: 10}.line())
		}
	}
	b := openReport(t, append(lines, `{"event":"round","loop":1,"rounds":3,"ended":true}`,
		`{"event":"end","at":500000,"job":{"id":"j-1","name":"j","state":"succeeded","stages":[],"seconds":0.5}}`))
	b.click(`[data-stage="1"]`)
	b.sees("10 of 10 tasks", "60 rows in", `50 ms\s+1\s+202 ms\s+2\s+202 ms\s+3`)
	b.holds(`[...document.querySelectorAll('#tasks td:is(.ok, .lost)')].map((cell) => cell.className).join(' ') === 'ok ok ok ok lost lost lost lost ok ok'`)
}
