package browser

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"fletch/internal/driver/control/journal"
	"fletch/test/harness"
)

// TestLargePlan fits 60 stages to the page: 30 sources, a stage that reads them all, and a chain.
func TestLargePlan(t *testing.T) {
	first := journal.Begin{Event: "job", Attempt: []string{}}
	var unread []int
	for id := range 60 {
		o, s := journal.Operator{ID: id, Op: "Map"}, journal.Stage{ID: id, Operators: []int{id}, Writes: []int{}}
		if id < 30 {
			o.Reads = []string{fmt.Sprintf("s3://b/<i>%d/data/*.csv", id)}
		} else {
			s.After, unread = unread, nil
		}
		first.Operators, first.Stages, unread = append(first.Operators, o), append(first.Stages, s), append(unread, id)
	}
	first.Stages[59].Labels = []string{"gpu"}
	line, err := json.Marshal(first)
	harness.Must(t, err)
	b := openReport(t, []string{string(line)})
	b.sees(`\s<i>29/data/\*.csv`, "needs gpu")
	const allSeen = `(([frame, ...cards]) => new Set(cards.map((c) => [c.x, c.y].join())).size === 60 &&
		cards.every((c) => c.width > 100 && c.left > frame.left && c.right < frame.right && c.bottom < frame.bottom)
	)([...document.querySelectorAll('.graph, .stage')].map((e) => e.getBoundingClientRect()))`
	b.holds(allSeen)
	b.do(chromedp.SendKeys(chromedp.CSS(".graph"), "++"))
	b.holds("!" + allSeen + " && (window.before = document.querySelector('.graph').scrollLeft) > 0")
	b.do(chromedp.SendKeys(chromedp.CSS(".graph"), kb.ArrowRight))
	b.holds("document.querySelector('.graph').scrollLeft > window.before")
	b.do(chromedp.SendKeys(chromedp.CSS(".graph"), "0"))
	b.holds(allSeen)
	b.click("[name=details]")
	b.sees("s3://b/<i>29/data")
	b.do(chromedp.EmulateViewport(360, 800))
	b.holds(allSeen + " && " + fits)
}
