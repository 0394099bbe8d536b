package browser

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"fletch/test/harness"
)

// TestCalls reads the page of a job with calls. One of its tasks takes far longer than the others, on a worker of its own, and spills.
func TestCalls(t *testing.T) {
	for _, test := range []struct{ name, calls, advice, row string }{
		{"limit", `"done":990,"reused":6,"failed":4,"started":1000,"retried":6,"limit_wait_nanos":250000000000`, "limit", `4,000\s+3,960\s+24\s+16\s+24\s+199/s\s+250 ms`},
		{"retries", `"done":1000,"started":1400,"retried":400`, "retries", `4,000\s+4,000\s+0\s+0\s+1,600\s+200/s\s+0 ms`},
		{"concurrency", `"done":1000,"started":1000`, "concurrency", `4,000\s+4,000\s+0\s+0\s+0\s+200/s`},
		{"reused", `"reused":1000`, "", `4,000\s+0\s+4,000\s+0\s+0\s+0/s`},
	} {
		t.Run(test.name, func(t *testing.T) {
			lines := []string{
				strings.NewReplacer(`"OP"`, `"Call","concurrency":100`, `"error"`, `"error","calls"`, "csvio.Write", "Call.tally").Replace(begin),
				`{"event":"stage","at":0,"stage":0,"tasks":1}`, attempt{time: 100}.line(), `{"event":"stage","at":100000,"stage":1,"tasks":4}`,
			}
			attempts := same(4, attempt{stage: 1, worker: "w1", start: 100, time: 2000, rowsIn: 1000, mb: 1})
			attempts[3].worker, attempts[3].time, attempts[3].spilled = "w2", 20_000, 1e9
			for _, a := range attempts {
				lines = append(lines, fmt.Sprintf(`%s,"",{%s}]`, strings.TrimSuffix(a.line(), "]"), test.calls))
			}
			b := openReport(t, append(lines, `{"event":"end","at":20100000,"job":{"id":"j-1","name":"j","state":"succeeded","stages":[],"seconds":20.1}}`))
			b.sees("What to do|Nothing stands out", test.row, "4.0 k answered")
			if strings.Contains(b.text(), "Call.tally") {
				t.Error("the page shows an operator that only counts")
			}
			got, err := chromedp.Run(b.ctx, chromedp.Evaluate[string](`[...document.querySelectorAll('[data-kind]')].map((e) => e.dataset.kind).join()`))
			harness.Must(t, err)
			if got != test.advice {
				t.Errorf("the advice is about %q, want %q", got, test.advice)
			}
		})
	}
}
