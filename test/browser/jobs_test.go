package browser

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"fletch/test/harness"
)

// TestRunning follows a job from the list to its end, without loading the page again.
func TestRunning(t *testing.T) {
	c := fletch.Shared(t, size)
	release := filepath.Join(t.TempDir(), "release")
	id := c.Detach(t, "--single-attempts", fletch.Plugin(t, unruly), "--name", "<b>slow</b> job", "--wait", release, "--output", filepath.Join(t.TempDir(), "out"))
	b := open(t, page(t, c))
	b.sees("Jobs", "<b>slow</b> job", `running\s+\d+%`) // the name stays text
	b.do(chromedp.SendKeys(chromedp.CSS("input[type=search]"), "no such name"))
	b.sees("No job matches")
	b.do(chromedp.SetValue(chromedp.CSS("input[type=search]"), ""), chromedp.SendKeys(chromedp.CSS("input[type=search]"), "slow"))
	b.do(chromedp.SendKeys(chromedp.CSS("select"), "failed"))
	b.sees("No job matches")
	b.do(chromedp.SendKeys(chromedp.CSS("select"), kb.Home)) // all
	b.follow("<b>slow</b> job")
	b.sees(id, "Stage 0", `Process\s+unruly/main.go:\d+`, "4 of 8 tasks", `Stage 0\s+running for`, "Timeline", "still running", `INFO\s+split [^\n]*number=0`)
	b.sees(`Counters\s+So far, including the running tasks.\s+splits\s+8`, `What to do.*Task [4-7] of stage 0 on worker w\d has not finished after`)
	b.sees("--name '<b>slow</b> job' --wait", "CPU time")
	b.holds("!document.querySelector('.graph').innerText.includes('%')")
	b.click(".attempts td button")
	b.sees(`Stack of stage 0, task [4-7] on w\d.*unruly/main.go:\d+`)
	b.click("dialog button:last-child")
	b.holds("!document.querySelector('dialog')")
	b.do(chromedp.Focus(chromedp.CSS(`[data-stage="1"]`)))
	harness.Must(t, os.WriteFile(release, nil, 0o600))
	b.sees("succeeded", "8 of 8 tasks", "Nothing stands out|What to do", "Outputs")
	if focused, err := chromedp.Run(b.ctx, chromedp.Evaluate[string]("document.activeElement.dataset.stage ?? document.activeElement.outerHTML")); focused != "1" {
		t.Errorf("the focus has moved from stage 1 to %s (%v)", focused, err)
	}
	b.click(`[data-stage="1"]`)
	b.sees("Tasks of stage 1", "1 finished task")
	b.do(chromedp.SendKeys(chromedp.CSS("canvas"), kb.ArrowRight))
	b.sees("Stage 0, task [0-7] on w[0-9]+: done after")
	b.do(chromedp.SendKeys(chromedp.CSS("canvas"), strings.Repeat(kb.ArrowDown, 10)+strings.Repeat(kb.ArrowRight, 10)))
	b.sees("Stage [01], task [0-7] on w[0-9]+: done after")
}

// TestCancel cancels a job on the page.
func TestCancel(t *testing.T) {
	c := fletch.Shared(t, size)
	id := c.Detach(t, fletch.Plugin(t, unruly), "--wait", filepath.Join(t.TempDir(), "never"), "--output", filepath.Join(t.TempDir(), "out"))
	b := open(t, page(t, c))
	b.sees(id)
	harness.Eventually(t, "half of the job is done", func() bool {
		stages := c.Job(t, id).Stages
		return len(stages) > 0 && stages[0].Completed == 4 && stages[0].Running > 0
	})
	_, err := chromedp.Run(b.ctx, chromedp.Evaluate[bool]("window.confirm = () => true, true"))
	harness.Must(t, err)
	b.do(chromedp.SendKeys(chromedp.CSS(`[aria-label="cancel `+id+`"]`), kb.Enter))
	b.follow("unruly")
	b.sees("cancelled", "Why it was cancelled", "CPU time", `tasks did not finish: [\d, ]*4, 5, 6, 7\.`, "still running when the job ended", `Counters\s+Up to the cancellation.\s+splits\s+8`)
	c.Run(t, 5, "job", "wait", "--quiet", id)
}

// TestFailing shows why a job has failed.
func TestFailing(t *testing.T) {
	c := fletch.Shared(t, size)
	id := c.Detach(t, fletch.Plugin(t, unruly), "--name", "failing", "--do", "error", "--output", filepath.Join(t.TempDir(), "out"))
	c.Run(t, 1, "job", "wait", "--quiet", id)
	b := open(t, page(t, c))
	b.sees(`failed\s+.*I do not like this`)
	b.follow("failing")
	b.sees("Why it failed", "CPU time", `Process \(unruly/main.go:\d+\).*I do not like this`, "Events", "an attempt of stage 0, task 7 failed")
	b.sees(`\d failed or lost.*outcome.*failed:`)
}

// TestKilledWorker shows what was lost with a worker, and that it ran again.
func TestKilledWorker(t *testing.T) {
	one := size
	one.Masters = 1 // a leader's decisions are not replicated, so an election would lose them
	c := fletch.Cluster(t, one)
	release := filepath.Join(t.TempDir(), "release")
	id := c.Detach(t, fletch.Plugin(t, unruly), "--wait", release, "--output", filepath.Join(t.TempDir(), "out"))
	b := open(t, page(t, c))
	b.follow("unruly")
	b.sees("4 of 8 tasks")
	victim := c.Busy(t)
	fletch.Kill(t, victim.PID)
	b.sees("which was lost")
	harness.Must(t, os.WriteFile(release, nil, 0o600))
	c.Run(t, 0, "job", "wait", "--quiet", id)
	b.sees("succeeded", "lost with its worker", "Lost work cost about .* after the loss of worker "+victim.ID)
	advice := c.Job(t, id).Advice
	status := strings.Join(strings.Fields(c.Run(t, 0, "job", "status", id).Stdout), " ")
	if len(advice) == 0 || !strings.Contains(status, advice[0].Text) || !strings.Contains(b.text(), advice[0].Text) {
		t.Errorf("the page or the terminal lacks the advice %v: %s", advice, status)
	}
	b.follow("Cluster")
	b.sees("Workers", "Masters", "What the leader decided lately", "a worker is lost", `processor\s+[\d.]+ of \d+ core.*memory.*network\s+in `)
	b.holds("[...document.querySelectorAll('.curves polyline')].filter((line) => line.points.length > 0).length === 4")
	for _, w := range c.Workers {
		if w.ID != victim.ID {
			c.Run(t, 0, "node", "drain", w.ID)
			b.sees("a worker has left worker=" + w.ID)
			b.holds("![...document.querySelectorAll('.level-warn, .level-error')].some((e) => /(lost|left|disconnected).*worker=" + w.ID + "/.test(e.textContent))")
		}
	}
}

// TestHistory looks at a job after everything has started again and the workers have lost what they knew.
func TestHistory(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "cluster")
	c := fletch.Continue(t, dir, size)
	id := c.Detach(t, fletch.Plugin(t, unruly), "--output", filepath.Join(t.TempDir(), "out"))
	c.Run(t, 0, "job", "wait", "--quiet", id)
	for _, m := range c.Masters {
		harness.Eventually(t, m.ID+" has stored what the job logged", func() bool {
			_, err := os.Stat(filepath.Join(dir, m.ID, "journals", id+".logs"))
			return err == nil
		})
	}
	c.Run(t, 0, "cluster", "down", "--dir", dir)
	for _, w := range c.Workers {
		harness.Must(t, os.RemoveAll(filepath.Join(dir, w.ID)))
	}
	harness.Must(t, c.Up())
	b := open(t, page(t, c))
	b.follow("unruly")
	b.sees("succeeded", "8 of 8 tasks", "Timeline", `1–\d+ of \d+`, `INFO\s+split [^\n]*number=7`)
}
