package browser

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"fletch/internal/cluster/dashboard"
)

// manyJobs serves the page of a cluster with 300 jobs that have failed. Before them, one was submitted that still runs.
func manyJobs(t *testing.T) (address string) {
	t.Helper()
	var jobs []map[string]any
	for i := 300; i >= 0; i-- {
		jobs = append(jobs, map[string]any{
			"id": fmt.Sprintf("nightly-%010d", i), "name": fmt.Sprint("night ", i, "."), "state": "failed", "error": strings.Repeat("bad luck ", 20),
			"user": "ann from 192.0.2.1", "submitted": "2020-12-24T03:00:00Z", "seconds": 4000, "input_bytes": 123e9, "progress": 0.5,
		})
	}
	jobs[300]["state"], jobs[300]["waits"] = "running", "store s3://b: 503"
	jobs[300]["user"], jobs[300]["holdings"] = "<i>r/d & co from ::1", map[string]any{"slots": 200, "memory_bytes": 5e9, "disk_bytes": 6e9}
	mux := http.NewServeMux()
	mux.Handle("/", dashboard.Page())
	mux.HandleFunc("/api/v1/jobs", func(w http.ResponseWriter, r *http.Request) {
		limit, err := strconv.Atoi(r.FormValue("limit"))
		if err != nil {
			limit = 200
		}
		limit = min(limit, len(jobs))
		json.NewEncoder(w).Encode(map[string]any{"jobs": jobs[:limit], "older": jobs[max(limit, 300):], "total": len(jobs)})
	})
	mux.HandleFunc("/api/v1/cluster", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `{"masters":[{"id":"m1"}],"decisions":[{"time":"2020-12-24T12:00:00Z","level":"WARN","text":"long ago"}],"users":[
			{"name":"<i>r/d & co","running_jobs":1,"waiting_jobs":0,"upload_bytes":0,"quota":{"max_slots":200},
			"holdings":{"slots":200,"pending_tasks":7,"memory_bytes":5e9,"disk_bytes":6e9}}],"workers":[`)
		for i := 1; i < 200; i++ {
			fmt.Fprintf(w, `{"id":"w%d","state":"ready","build":"a","slots":2,"running":%d},`, i, 1+i/199)
		}
		fmt.Fprint(w, `{"id":"w200","state":"aside","build":"b","labels":["gpu"],"slots":2,"running":0,"reason":"its <b>disk</b> is full"}]}`)
	})
	mux.HandleFunc("/api/v1/cluster/usage", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `{"workers": []}`)
	})
	mux.HandleFunc("/api/v1/demand", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `{"kinds":[{"labels":["gpu"],"workers":0,"workers_wanted":4,"pending_tasks":7}]}`)
	})
	mux.HandleFunc("/api/v1/jobs/old", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `{"id":"old","name":"old","state":"succeeded","submitted":"2020-12-24T12:00:00Z","seconds":1,"running":[],"warnings":["no <b>field</b>"],
			"stages":[{"id":0,"name":"Read → Write","tasks":2,"completed":2,"seconds":1,"metrics":{"rows_in":5,"rows_out":5,"shuffle_bytes":9000000,"spilled_bytes":7000000}}]}`)
	})
	mux.HandleFunc("/api/v1/jobs/stalled", func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `{"id":"stalled","name":"a\u202eb","user":"\u2067c","state":"running","submitted":"2020-12-24T12:00:00Z","seconds":9,"waits":"store s3://b: 503",
			"stages":[],"running":[{"stage":0,"task":0,"worker":"w1","start":0,"attempt":"x"}]}`)
	})
	s := httptest.NewServer(mux)
	t.Cleanup(s.Close)
	return s.URL
}

// TestManyJobs finds jobs that are not among the latest ones.
func TestManyJobs(t *testing.T) {
	address := manyJobs(t)
	b := open(t, address)
	b.sees(`night 0\..*Waiting: store s3://b: 503.*night 300\.`, "201 of 301 jobs")
	b.do(chromedp.SendKeys(chromedp.CSS("input[type=search]"), "night 17."))
	b.sees(`night 17\.`)
	b.do(chromedp.Navigate(address + "/?again"))
	b.sees(`<i>r/d & co\s+200 limit 200\s+5.0 GB\s+6.0 GB.*Whole cluster\s+200 of 400`, "gpu are in short supply: the cluster has none and could use 4")
	b.click(".hint button")
	b.sees(`night 1\.`)
	b.follow("<i>r/d & co")
	b.holds("document.querySelectorAll('.jobs tbody tr').length === 1")
	b.do(chromedp.Navigate(address + "/#/jobs/%"))
	b.sees("Not found")
}

// TestTroubledCluster shows what is wrong with workers and masters.
func TestTroubledCluster(t *testing.T) {
	b := open(t, manyJobs(t)+"/#/cluster")
	b.sees("different builds", `no labels\s+199 ready.*gpu\s+1 suspended`, "does not answer", `2020-12-2\d [\d:]+ long ago`,
		`25 of 200.*w200\s+suspended.*It gets no work: its <b>disk</b> is full\s+w1\s+ready`)
	b.click("[data-sort=slots]")
	b.sees(`network\s+w199\s`)
	b.do(chromedp.SendKeys(chromedp.CSS("input[type=search]"), "gpu"), chromedp.EmulateViewport(360, 800))
	b.sees(`1 of 1\s.*w200`)
	b.holds(fits)
}

// TestSummary shows a job whose journal was removed, and claims nothing that only the journal could tell.
func TestSummary(t *testing.T) {
	b := open(t, manyJobs(t)+"/#/jobs/old")
	b.sees("Only the summary is left", "Warning: no <b>field</b>", `Read → Write\s+2 of 2`, `shuffled\s+9.0 MB\s+spilled\s+7.0 MB`)
	b.holds("!/Nothing stands out|logged nothing/.test(document.body.innerText)")
}

// TestStalled shows what a job waits for while an attempt runs. Its name can't reorder the text beside it.
func TestStalled(t *testing.T) {
	b := open(t, manyJobs(t)+"/#/jobs/stalled")
	b.sees("a\ufffdb running", "by \ufffdc", "Waiting: store s3://b: 503")
}

// TestRepeats groups events and log lines, and shows them on request.
func TestRepeats(t *testing.T) {
	lines := []string{begin, `{"event":"note","at":0,"text":"something else"}`}
	for i := range 40 {
		lines = append(lines, fmt.Sprintf(`{"event":"note","at":%d,"text":"task %[1]d failed on pod-%c: reset"}`, i, 'a'+i%26),
			fmt.Sprintf(`{"event":"log","at":%d,"worker":"w%d","level":"WARN","text":"no currency"}`, i, i%2))
	}
	b := openReport(t, lines)
	b.sees(`something else.*task 0 failed on pod-a: reset and 39 similar\s+Logs`, "w1 and 1 other WARN no currency 40 times")
	b.click("summary")
	b.sees("task 39 failed")
	b.click("[name=group]")
	b.holds("document.querySelectorAll('.logs p').length === 40")
}

// fits says that nothing is wider than the window.
const fits = "document.documentElement.scrollWidth <= document.documentElement.clientWidth"

// TestWidths looks at the list and at a job in windows from a phone's width up.
func TestWidths(t *testing.T) {
	list := open(t, manyJobs(t))
	list.sees("night 300")
	lines := []string{strings.Replace(begin, "OP", "Count", 1), `{"event":"stage","at":0,"stage":0,"tasks":4}`, `[0,3,"0.1.9","w1",0,9000,"failed",0,0,0,0,0,0,0,0,0,0,0,"bad luck"]`}
	for i := range 3 {
		lines = append(lines, attempt{task: i, time: 1000 * (i + 1), spill: 500}.line())
	}
	job := openReport(t, append(lines, `{"event":"end","at":3000000,"job":{"state":"failed","seconds":3,"counters":{"odd lines":1234},"failed_records":1,"quarantine":"/`+strings.Repeat("long", 30)+`"}}`))
	job.sees("bad luck", `odd lines\s+1,234`, `quarantined\s+1 record`, `1 task did not finish: 3\.`)
	for _, width := range []int64{360, 720, 900, 1020} {
		for _, b := range []*tab{list, job} {
			b.do(chromedp.EmulateViewport(width, 800))
			b.holds(fmt.Sprintf("window.innerWidth === %d && %s", width, fits))
		}
		job.holds("document.querySelector('.histogram').getBoundingClientRect().width > 100")
		job.holds("document.querySelector('td.failed').getBoundingClientRect().right <= window.innerWidth")
	}
}

// TestLogs reads a long log of two workers, whose lines do not come in the order of their times.
func TestLogs(t *testing.T) {
	lines := []string{strings.Replace(begin, "OP", "Count", 1)}
	for worker := range 2 {
		for i := worker; i < 3000; i += 2 {
			lines = append(lines, fmt.Sprintf(`{"event":"log","at":%d,"worker":"w%d","attempt":"j_1-1_1.0_%d_2.5","level":"INFO","text":"line %d."}`, i*1e6, worker, i%7, i))
		}
	}
	b := openReport(t, lines)
	b.sees(`The latest 1.0 k of 3.0 k lines`, `\d\d:\d\d:58 w0 stage 1, task 2 INFO line 2998\.\s+[^\n]*:59 w1 stage 1, task 3 INFO line 2999\.`)
	b.holds("(({ scrollTop, clientHeight, scrollHeight }) => scrollTop + clientHeight > scrollHeight - 5)(document.querySelector('.logs'))")
	b.do(chromedp.SendKeys(chromedp.CSS("input[type=search]"), "line 17."))
	b.sees(`INFO line 17\.`)
}
