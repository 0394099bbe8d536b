package browser

import (
	"fmt"
	"testing"

	"github.com/chromedp/chromedp"
)

// TestTaskList sorts and filters 100,000 tasks. A hundred of them have each time, so pages begin among equal ones.
func TestTaskList(t *testing.T) {
	lines := []string{begin, `{"event":"stage","stage":0,"tasks":100000}`, `{"event":"stage","stage":1,"tasks":2}`}
	for i := range 99_999 {
		lines = append(lines, attempt{task: i, worker: fmt.Sprint("w", i%12), start: 100 * i, time: 1 + i%1000}.line())
	}
	b := openReport(t, append(lines, `{"event":"end","at":10000000000,"job":{"state":"cancelled","stages":[],"seconds":10000}}`))
	b.sees(`1–15 of 100,000.*outcome\s+999\s`)
	for _, step := range []struct{ click, want string }{
		{`[aria-label="next page"]`, `16–30 of.*outcome\s+15999\s`},
		{`[data-sort=time]`, `1–15 of.*outcome\s+99999\s+not begun\s+0\s`},
		{`[data-sort=worker]`, `not begun\s+0\s+w0[^\n]*\s+12\s+w0`},
		{`[data-sort=worker]`, `outcome\s+11\s+w11`},
		{`[data-sort=task]`, `outcome\s+0\s`},
		{`[aria-label="last page"]`, `99,991–100,000 of.*outcome\s+99990\s`},
		{`#tasks [type=checkbox]`, `1–15 of 100,002`},
	} {
		b.click(step.click)
		b.sees(step.want)
	}
	b.do(chromedp.SendKeys(chromedp.CSS("#tasks select"), "not"))
	b.sees("1–3 of 3")
}

// TestTasksOfARound lists a task as not begun although an earlier round had a task with its number.
func TestTasksOfARound(t *testing.T) {
	openReport(t, []string{
		begin, `{"event":"stage","stage":0,"tasks":1}`, attempt{time: 5}.line(), `{"event":"stage","stage":0,"tasks":1,"earlier":1}`,
		`{"event":"end","at":9000,"job":{"state":"cancelled","stages":[],"seconds":1}}`,
	}).sees(`1–2 of 2.*not begun`)
}
