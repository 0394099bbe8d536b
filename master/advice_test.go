package master

import (
	"io"
	"strings"
	"testing"
	"time"

	"fletch/internal/driver/control/advice"
	"fletch/master/internal/archive"
	"fletch/report"
)

// TestAdviser follows a journal that grows, ends, and is replaced by that of another master.
func TestAdviser(t *testing.T) {
	const begin = `{"event":"job","stages":[{"id":0}]}` + "\n"
	const failure = `[0,0,"0.1.0","w1",0,5000000,"failed"]` + "\n"
	var a adviser
	for _, step := range []struct {
		why, id      string
		failures     int
		fresh, ended bool
		want         string
	}{
		{"first", "a", 1, false, false, "1 attempt"},
		{"fresh advice is reused", "a", 2, true, false, "1 attempt"},
		{"each line counts once", "a", 3, false, false, "3 attempts"},
		{"an overtaken request", "a", 2, false, false, "3 attempts"},
		{"the end does not wait", "a", 4, true, true, "4 attempts"},
		{"final advice is reused", "a", 5, false, true, "4 attempts"},
		{"another journal", "b", 2, true, true, "2 attempts"},
	} {
		if a.until = (time.Time{}); step.fresh {
			a.until = time.Now().Add(time.Hour)
		}
		text := strings.NewReader(begin + strings.Repeat(failure, step.failures))
		var job report.Job
		err := a.advise(&archive.Excerpt{SectionReader: io.NewSectionReader(text, 0, text.Size()), ID: step.id, Ended: step.ended}, &advice.Live{Job: &job})
		if list := job.Advice; err != nil || len(job.WallTime) != 1 || len(list) != 1 || !strings.Contains(list[0].Text, step.want) {
			t.Errorf("%s: got %v, %v, want %s", step.why, list, err, step.want)
		}
	}
}
