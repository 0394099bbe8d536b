//go:build integration

package chaos

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"fletch/internal/base/diag/failpoint"
	"fletch/report"
	"fletch/test/gobuild"
	"fletch/test/harness"
)

// TestResume kills everything that runs a job with two checkpoints, a loop and two outputs, and resumes the job until it succeeds: in one
// process, on the same cluster or on a new one. Between the runs it damages what they have stored. Both outputs must equal those of a quiet run.
func TestResume(t *testing.T) { t.Run("resume", resumeStorms) }

func resumeStorms(t *testing.T) {
	const pkg = "./testdata/jobs/storm"
	quiet := resumption{t: t, program: filepath.Join(t.TempDir(), "storm"), plugin: fletch.Plugin(t, pkg), dir: t.TempDir()}
	harness.Must(t, gobuild.Program(".", pkg, quiet.program))
	quiet.Cluster = fletch.Cluster(t, harness.Size{Masters: 3, Workers: 3, Memory: "512MiB", Slots: 4, Failpoints: true})
	quiet.Run(t, 0, append([]string{"submit", "--quiet"}, quiet.submission()...)...)
	s := storm{name: "resume", short: 1, long: 30}
	for i := range uint64(s.jobs()) {
		t.Run(fmt.Sprintf("seed=%d", *seed+i), func(t *testing.T) {
			r := quiet
			r.t, r.dir, r.random = t, t.TempDir(), rand.New(rand.NewPCG(*seed+i, 0))
			r.storm()
			harness.Same(t, r.path("out"), quiet.path("out"))
			if got, want := contents(t, r.path("log")), contents(t, quiet.path("log")); !slices.EqualFunc(got, want, bytes.Equal) {
				t.Errorf("the appended output has %d parts, and differs from the %d of a quiet run", len(got), len(want))
			}
			harness.Await(t, func() error { return r.leftBeside() })
		})
	}
}

// contents returns the parts of an output whose names depend on the job.
func contents(t *testing.T, dir string) [][]byte {
	return slices.SortedFunc(maps.Values(harness.Parts(t, dir)), bytes.Compare)
}

// resumption is the state of one such storm.
type resumption struct {
	*harness.Cluster
	t               *testing.T
	program, plugin string
	dir             string
	random          *rand.Rand
}

// loopKeys is keys with the rounds of the loop.
var loopKeys = append(slices.Clone(keys), 25)

func (r *resumption) path(name ...string) string { return filepath.Join(r.dir, filepath.Join(name...)) }

func (r *resumption) args() []string {
	return []string{"--moments", r.path("moments"), "--log", r.path("log"), "--output", r.path("out")}
}

func (r *resumption) submission() []string {
	return append([]string{"--resume", "--lease", "1s", "--partitions", partitions, r.plugin}, r.args()...)
}

// storm interrupts the job in each stage, while it publishes, and at random times.
func (r *resumption) storm() {
	for stage := 0; stage < len(loopKeys) && !r.published(); stage += r.random.IntN(2) {
		m := moment{stage, r.random.IntN(loopKeys[stage])}
		if r.random.IntN(3) == 0 {
			r.local(time.Duration(20 * math.Pow(100, r.random.Float64()) * float64(time.Millisecond)))
		} else {
			r.interrupt(m)
		}
		r.damage()
	}
	if !r.published() {
		points := append(slices.Clone(lastPoints), failpoint.RunCleaned)
		point := points[r.random.IntN(len(points))]
		// If only one process were killed there, the others would continue the job until their turn.
		fired := r.Arm(r.t, point, failpoint.Order{Action: failpoint.Wait, Passage: 1, For: harness.Timeout})
		r.Detach(r.t, r.submission()...)
		fired()
		r.t.Logf("a new cluster at %s", point)
		r.killAll(true)
	}
	switch {
	case r.finished():
	case r.random.IntN(2) == 0:
		r.local(harness.Timeout)
	default:
		r.Run(r.t, 0, append([]string{"submit", "--quiet"}, r.submission()...)...)
	}
}

// published reports whether a run has published the last output. Then no task and no commit is left to interrupt.
func (r *resumption) published() bool {
	_, err := os.Stat(r.path("out", "_SUCCESS"))
	return err == nil
}

// finished reports whether a run has also removed its checkpoints, and then the record of runs, so that there is nothing to resume.
func (r *resumption) finished() bool {
	files, err := filepath.Glob(r.path(".log.checkpoints", "*"))
	harness.Must(r.t, err)
	return r.published() && !slices.ContainsFunc(files, func(file string) bool {
		name := filepath.Base(file)
		isRecord := strings.HasPrefix(name, "runs.") && strings.Count(name, ".") == 1 // a lease has a second dot
		return isRecord || strings.HasPrefix(name, "fletch-")
	})
}

// local runs a process that is killed at the end of its life.
func (r *resumption) local(life time.Duration) {
	ctx, cancel := context.WithTimeout(r.t.Context(), life)
	defer cancel()
	cmd := exec.CommandContext(ctx, r.program, r.args()...)
	cmd.Env = []string{"TMPDIR=" + r.t.TempDir(), "HOME=" + r.t.TempDir(), "FLETCH_RESUME=1", "FLETCH_LEASE=1s", "FLETCH_PARTITIONS=" + partitions}
	out, _ := cmd.CombinedOutput()
	if r.t.Logf("one process for %v: %v", life, cmd.ProcessState); cmd.ProcessState.ExitCode() > 0 {
		r.t.Fatalf("%s", out)
	}
	// A process that is killed just after it has removed its record can't remove the directory.
	if cmd.ProcessState.ExitCode() < 0 && r.finished() {
		harness.Must(r.t, os.RemoveAll(r.path(".log.checkpoints")))
	}
}

// interrupt submits the job, and kills all processes at a moment. Checkpoints may let the job skip that, so it always waits in its last round.
// The old cluster may get a chance to continue the job up to there.
func (r *resumption) interrupt(m moment) {
	last := moment{3, loopKeys[3] - 1}
	j := &job{dir: r.dir, t: r.t, ahead: slices.Compact([]moment{m, last})}
	harness.Must(r.t, os.MkdirAll(r.path("moments"), 0o700))
	for _, m := range j.ahead {
		harness.Must(r.t, os.WriteFile(j.file(m), nil, 0o600))
	}
	j.id = r.Detach(r.t, r.submission()...)
	m = j.next()
	anew := r.random.IntN(2) == 0
	r.t.Logf("all processes at %v; a new cluster: %v", m, anew)
	if r.killAll(anew); !anew {
		if m != last && len(j.ahead) > 0 && (m.stage == last.stage || r.random.IntN(3) == 0) {
			j.pass(m)
			j.next()
		}
		r.Run(r.t, 0, "job", "cancel", j.id)
		harness.Await(r.t, func() error {
			if status := r.Job(r.t, j.id); status.State == report.Failed {
				r.t.Fatal(status.Error)
			}
			return r.leftBeside(".log.checkpoints")
		})
	}
	harness.Must(r.t, os.RemoveAll(r.path("moments")))
}

// killAll kills all processes of the cluster, and starts them again, with or without their directories.
func (r *resumption) killAll(anew bool) {
	var pids []int
	for _, p := range fletch.Alive(r.Processes()) {
		pids = append(pids, p.PID)
	}
	executors := fletch.Executors(fletch.Alive(r.Workers)...)
	fletch.Kill(r.t, pids...)
	fletch.Gone(r.t, executors...)
	if anew {
		harness.Must(r.t, os.RemoveAll(r.Dir))
	}
	harness.Must(r.t, errors.Join(r.Disarm(), r.Up()))
}

// damage may remove, shorten or change a piece or a seal.
func (r *resumption) damage() {
	files, err := filepath.Glob(r.path(".log.checkpoints", "fletch-[ps]*"))
	if harness.Must(r.t, err); len(files) == 0 || r.random.IntN(2) == 0 {
		return
	}
	file := files[r.random.IntN(len(files))]
	text, err := os.ReadFile(file)
	harness.Must(r.t, errors.Join(err, os.Remove(file)))
	how := r.random.IntN(3)
	if r.t.Logf("damage %d of %s", how, filepath.Base(file)); how == 0 || len(text) == 0 {
		return
	}
	if at := r.random.IntN(len(text)); how == 1 {
		text = text[:at]
	} else {
		text[at] ^= 1
	}
	harness.Must(r.t, os.WriteFile(file, text, 0o600))
}

// leftBeside finds what is staged or stored beside the outputs.
func (r *resumption) leftBeside(except ...string) error {
	entries, err := os.ReadDir(r.dir)
	for _, e := range entries {
		if !slices.Contains(append(except, "out", "log", "moments"), e.Name()) {
			content, _ := filepath.Glob(r.path(e.Name(), "*"))
			err = errors.Join(err, fmt.Errorf("%s is left beside the outputs, with %q", e.Name(), content))
		}
	}
	return err
}
