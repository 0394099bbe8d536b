package browser

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"fletch/internal/cluster/dashboard"
	"fletch/test/harness"
)

// begin is the first line of the journal of a job that groups by a key.
const begin = `{"event":"job","format":1,"id":"j-1","name":"j","submitted":"2026-12-24T00:00:00Z","operators":[` +
	`{"id":0,"op":"textio.Read","site":"j/main.go:1","kind":"source"},{"id":1,"op":"OP","site":"j/main.go:2","kind":"exchange","inputs":[0]},` +
	`{"id":2,"op":"csvio.Write","site":"j/main.go:3","kind":"sink","inputs":[1]}],"stages":[{"id":0,"operators":[0,1],"writes":[1]},` +
	`{"id":1,"operators":[1,2],"writes":[2],"after":[0]}],"attempt":["stage","task","run","worker","start","time","outcome","wait","read","spill","write",` +
	`"rows_in","bytes_in","rows_out","bytes_out","shuffled_bytes","spilled_bytes","peak_bytes","error"]}`

// attempt is an attempt with what the advice depends on. Times are in milliseconds.
type attempt struct {
	stage, task        int
	worker             string
	start, time, spill int
	rowsIn, mb         int
	spilled            int
}

func (a attempt) line() string {
	return fmt.Sprintf(`[%d,%d,"0.1.%d",%q,%d,%d,"ok",0,0,%d,0,%d,%d,0,0,0,%d,64000000]`,
		a.stage, a.task, a.task, a.worker, a.start*1000, a.time*1000, a.spill*1000, a.rowsIn, a.mb*1_000_000, a.spilled)
}

// same returns n equal attempts of a stage that begin together.
func same(n int, a attempt) (all []attempt) {
	for i := range n {
		a.task = i
		all = append(all, a)
	}
	return all
}

// openReport opens the page of a job whose journal has these lines.
func openReport(t *testing.T, lines []string) *tab {
	t.Helper()
	path := filepath.Join(t.TempDir(), "job.html")
	f, err := os.Create(path)
	harness.Must(t, err)
	harness.Must(t, dashboard.Report(f, strings.NewReader(strings.Join(lines, "\n")+"\n")))
	harness.Must(t, f.Close())
	return open(t, "file://"+path)
}

// TestAdvice reads a report's advice, which is not about the longest stage. The stages overlap.
func TestAdvice(t *testing.T) {
	lines := []string{
		strings.Replace(begin, "OP", "GroupByKey", 1), `{"event":"stage","stage":0,"tasks":4}`, `{"event":"stage","stage":1,"tasks":4}`,
		`{"event":"key","exchange":1,"key":"</script><i>the","share":0.6}`, attempt{stage: 1, task: 3, start: 1000, time: 5000}.line(),
	}
	for _, a := range append(same(4, attempt{time: 6000}), same(3, attempt{stage: 1, start: 1000, time: 1000})...) {
		lines = append(lines, a.line())
	}
	b := openReport(t, append(lines, `{"event":"end","at":6000000,"job":{"state":"succeeded","stages":[],"seconds":6}}`))
	b.sees(`What to do\s+60% of the records have the key “</script><i>the”`, "4 finished tasks of stage 1", "75% of the job's task time.*25% of the job's task time")
}
