package advice

import (
	"encoding/json"
	"fmt"
	"io"
	"math"
	"strconv"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/cockroachdb/datadriven"

	"fletch/internal/driver/control/journal"
	"fletch/report"
)

// begin is the first line of the journal of a job with one shuffle.
const begin = `{"event":"job","id":"j-1","operators":[{"id":0,"op":"Read","kind":"source"},` +
	`{"id":1,"op":%q,"site":"j/main.go:2","kind":"exchange","concurrency":%d}],"stages":[{"id":0,"operators":[0,1]},{"id":1,"operators":[1],"after":[0]}]}` + "\n"

// TestScripts advises on journals with made-up figures. The command is the job's state, or "cut" for a journal without an end. Its input has
// lines of JSON, and these, with times in seconds:
//
//	until at=T    the job lasts that long
//	plan stage=N tasks=N at=T
//	OUTCOME stage=N task=FIRST tasks=N on=WORKER at=T for=T ...    equal attempts; the outcome may be "running"
//
// An attempt's in="NODE":T,... has the microseconds of its operators.
func TestScripts(t *testing.T) {
	datadriven.Walk(t, "testdata/scripts", func(t *testing.T, path string) {
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			op, concurrency := "SortBy", 0
			d.MaybeScanArgs(t, "op", &op)
			d.MaybeScanArgs(t, "concurrency", &concurrency)
			text, live := expand(fmt.Sprintf(begin, op, concurrency) + d.Input)
			d.MaybeScanArgs(t, "waits", &live.Job.Waits)
			var parts, bytes int
			d.MaybeScanArgs(t, "output", &parts, &bytes)
			if d.Cmd == "cut" {
				live = nil
			} else if d.Cmd != "running" {
				text += fmt.Sprintf(`{"event":"end","at":%.0f,"job":{"state":%q,"outputs":[{"path":"out","parts":%d,"bytes":%d}]}}`+"\n",
					live.Job.Seconds*1e6, d.Cmd, parts, bytes)
			}
			var h History
			if _, err := io.Copy(&h, iotest.OneByteReader(strings.NewReader(text))); err != nil {
				t.Fatal(err)
			}
			var out strings.Builder
			list, wallTime := h.Advise(live)
			checkSum(t, &h, live, wallTime)
			for _, p := range wallTime {
				if d.HasArg("parts") {
					fmt.Fprintf(&out, "%v s %s\n", p.Seconds, p.Text)
				}
			}
			for _, a := range list {
				fmt.Fprintf(&out, "%s, stage %d, %v s: %s\n", a.Kind, a.Stage, a.Seconds, a.Text)
			}
			return out.String()
		})
	})
}

// checkSum checks that the parts have names, and add up to the job's time.
func checkSum(t *testing.T, h *History, live *Live, wallTime []report.TimePart) {
	t.Helper()
	sum, total := 0.0, h.analyze(live).total/1e6
	for _, p := range wallTime {
		if sum += p.Seconds; p.Kind == "" {
			t.Errorf("a part of %v has no kind", wallTime)
		}
	}
	if total >= MinSeconds && math.Abs(sum-total) > 0.01+total/1e9 {
		t.Errorf("the parts %v have %v s of %v s", wallTime, sum, total)
	}
}

// expand turns the input of a script into a journal.
func expand(script string) (string, *Live) {
	var text strings.Builder
	live := &Live{Job: &report.Job{}}
	for line := range strings.SplitSeq(script, "\n") {
		words, args := strings.Fields(line), map[string]string{"tasks": "1"}
		for _, word := range words {
			name, value, _ := strings.Cut(word, "=")
			args[name] = value
		}
		n := func(name string, unit float64) int64 {
			value, _ := strconv.ParseFloat(args[name], 64)
			return int64(value*unit + 0.5)
		}
		stage, at, took := n("stage", 1), n("at", 1e6), n("for", 1e6)
		live.Job.Seconds = max(live.Job.Seconds, float64(at+took)/1e6)
		switch {
		case line[0] == '{':
			fmt.Fprintln(&text, line)
		case words[0] == "until":
		case words[0] == "plan":
			fmt.Fprintf(&text, `{"event":"stage","at":%d,"stage":%d,"tasks":%d}`+"\n", at, stage, n("tasks", 1))
		case words[0] == "running":
			live.Running = append(live.Running, journal.Attempt{Stage: int(stage), Task: int(n("task", 1)), Worker: args["on"], Start: at, Time: took, RowsIn: n("rows", 1)})
		default:
			more := ""
			if args["error"]+args["calls"]+args["paused"]+args["in"] != "" {
				more = fmt.Sprintf(",%q,{%s},%d,{%s}", args["error"], args["calls"], n("paused", 1e6), args["in"])
			}
			for i := range n("tasks", 1) {
				fmt.Fprintf(&text, `[%d,%d,"0.1.0",%q,%d,%d,%q,%d,%d,%d,%d,%d,%d,%d,0,0,%d,64000000%s]`+"\n",
					stage, n("task", 1)+i, args["on"], at, took, words[0], n("wait", 1e6), n("read", 1e6), n("spill", 1e6), n("write", 1e6),
					n("rows", 1), n("mb", 1e6), n("out", 1), n("spilled", 1e6), more)
			}
		}
	}
	return text.String(), live
}

// TestMemoryBytes leaves out the attempts beyond the limit, but not the events after them.
func TestMemoryBytes(t *testing.T) {
	text, live := expand(fmt.Sprintf(begin, "SortBy", 0) + `ok tasks=100 for=9
{"event":"note","at":8000000,"text":"waited 5s for slots: other jobs used them"}`)
	h := History{MemoryBytes: 10 * attemptBytes}
	io.WriteString(&h, text)
	list, _ := h.Advise(live)
	if kept := len(h.stages[0].attempts); kept != 10 || len(list) != 1 {
		t.Errorf("%d attempts, and the advice %v", kept, list)
	}
}

// FuzzAdvise reads damaged journals, which fletch job report may be given.
func FuzzAdvise(f *testing.F) {
	text, _ := expand(fmt.Sprintf(begin, "GroupByKey", 0) + `plan tasks=3
ok tasks=2 on=w1 for=1 spilled=9
failed task=2 on=w2 for=2
{"event":"again","stage":0,"tasks":[0,9]}
{"event":"key","exchange":1,"key":"k","share":0.5}
{"event":"note","at":5,"text":"waiting for store s: 503"}
{"event":"stage","stage":1,"tasks":1,"whole":{"file":"f"}}
ok stage=1 on=w2 at=3 for=5 wait=2
{"event":"note","at":3000000,"text":"waited 2s for slots: x"}
ok stage=7
{"event":"end","at":9000000}`)
	f.Add([]byte(text))
	f.Fuzz(func(t *testing.T, text []byte) {
		var h History
		h.Write(text)
		list, wallTime := h.Advise(nil)
		checkSum(t, &h, nil, wallTime)
		if _, err := json.Marshal([]any{list, wallTime}); err != nil {
			t.Error(err)
		}
	})
}

// BenchmarkAdvise has a job of 100,000 tasks.
func BenchmarkAdvise(b *testing.B) {
	script := []string{fmt.Sprintf(begin, "SortBy", 0) + "plan tasks=100000"}
	for i := range 100_000 {
		script = append(script, fmt.Sprintf("ok task=%d on=w%d at=%f for=1.%d rows=%d", i, i%100, float64(i)/400, i*7919%1000, i*31%977))
	}
	text, live := expand(strings.Join(script, "\n"))
	var h History
	b.Run("read", func(b *testing.B) {
		for b.Loop() {
			h = History{}
			io.WriteString(&h, text)
		}
	})
	b.Run("advise", func(b *testing.B) {
		for b.Loop() {
			h.Advise(live)
		}
	})
}
