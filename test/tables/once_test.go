//go:build spark

package tables

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"os/exec"
	"strconv"
	"sync"
	"syscall"
	"testing"
	"time"

	"fletch/engine"
	"fletch/format/delta"
	"fletch/internal/base/diag/failpoint"
	"fletch/local"
	"fletch/test/seed"
)

// jobVariable makes the test's program run appendJob.
const jobVariable = "FLETCH_TEST_APPEND"

func TestMain(m *testing.M) {
	if os.Getenv(jobVariable) != "" {
		local.Main(appendJob)
		return
	}
	m.Run()
}

type event struct {
	Writer string `fletch:"writer"`
	Batch  int    `fletch:"batch"`
	Part   int    `fletch:"part"`
}

const createEvents = "create table $t (writer string, batch bigint, part bigint) using $format partitioned by (part) "

func events(writer string, batch int) []event { return []event{{writer, batch, 0}, {writer, batch, 1}} }

func (x *target) insertEvents(batch int) []event {
	x.sql(fmt.Sprintf("insert into $t select 'Spark', %d, id from range(2)", batch))
	return events("Spark", batch)
}

// appendJob appends a batch with a number, or the new rows of a table.
func appendJob(args []string) (*engine.Job, error) {
	writer, source, catalog, table := args[0], args[1], args[2], args[3]
	job := engine.NewJob(writer)
	if batch, err := strconv.Atoi(source); err == nil {
		return write(engine.FromSlice(job, events(writer, batch)), catalog, table), nil
	}
	return write(delta.Read[event](job, source, delta.OnlyNewRows()), catalog, table), nil
}

// appender runs appendJob in processes.
type appender struct {
	*target
	guard              string // against double rows: a name, a position, or both
	source, failpoints string
	batches            int
	rows               []event

	rng      *rand.Rand
	lifetime time.Duration // the longest before a kill; it follows the time that a run needs
	kills    int
}

func (x *target) appenders() (all []*appender) {
	first := seed.Get(x.t)
	for i, guard := range []string{"name", "position", "both"} {
		a := &appender{target: x, guard: guard, source: x.t.TempDir(), failpoints: x.t.TempDir(), lifetime: 100 * time.Millisecond}
		a.rng = rand.New(rand.NewPCG(first, uint64(i)))
		all = append(all, a)
	}
	return all
}

// nextBatch adds a batch to the source, and returns its number.
func (a *appender) nextBatch() int {
	a.batches++
	rows := events(a.guard, a.batches)
	must(local.Run(a.t.Context(), write(engine.FromSlice(engine.NewJob("source"), rows), "", a.source, delta.Create()), config))
	a.rows = append(a.rows, rows...)
	return a.batches
}

// run runs the job until it ends, or until ctx does.
func (a *appender) run(ctx context.Context, batch int) (killed bool) {
	source, name := a.source, fmt.Sprint(batch)
	switch a.guard {
	case "name":
		source = name
	case "position":
		name = ""
	}
	cmd := exec.CommandContext(ctx, must(os.Executable()), a.guard, source, a.catalog, a.query.name)
	cmd.Env = append(os.Environ(), jobVariable+"=1", "FLETCH_RUN_ID="+name, failpoint.Variable+"="+a.failpoints, "TMPDIR="+a.dir)
	output, err := cmd.CombinedOutput()
	switch state := cmd.ProcessState; {
	case state == nil && ctx.Err() != nil, state != nil && state.Sys().(syscall.WaitStatus).Signal() == syscall.SIGKILL:
		return true
	case state.ExitCode() != 0:
		a.t.Errorf("%s: %v\n%s", cmd, err, output)
	}
	return false
}

// runWithKills repeats a run until it survives. It is killed at random times, and often just after its commit.
func (a *appender) runWithKills(batch int) {
	if a.rng.IntN(3) == 0 {
		a.killAfterCommit()
	}
	for {
		ctx, cancel := context.WithTimeout(a.t.Context(), time.Duration(a.rng.Int64N(int64(a.lifetime))))
		killed := a.run(ctx, batch)
		if cancel(); !killed {
			a.lifetime /= 2
			return
		}
		a.kills, a.lifetime = a.kills+1, a.lifetime*4/3
	}
}

func (a *appender) killAfterCommit() {
	must(0, failpoint.Arm(a.failpoints, failpoint.SinkCommitted, failpoint.Order{Action: failpoint.Kill, Passage: 1}))
}

// testState repeats a finished and a killed run of each job, after another engine has removed all that it can.
func (e *engines) testState(t *testing.T) {
	const forgetful = "tblproperties (delta.setTransactionRetentionDuration = 'interval 0 seconds', delta.deletedFileRetentionDuration = 'interval 0 seconds', " +
		"delta.logRetentionDuration = 'interval 0 seconds')"
	for _, c := range []struct {
		name, clauses string
		maintain      func(*target)
	}{
		{"iceberg Spark", "", (*target).maintain},
		{"iceberg PyIceberg", "", func(x *target) {
			x.call("maintain_with_pyiceberg", x.inSQL)
			x.holds("select count(*) = 1 from $t.snapshots")
		}},
		{"iceberg replaced", "", func(x *target) { x.sql("replace table $t using iceberg partitioned by (part) as select * from $t") }},
		{"delta Spark", forgetful, (*target).maintain},
		{"delta rs", forgetful, func(x *target) {
			x.removesOrphans(func() { x.call("maintain_with_delta_rs", x.root) })
			x.trimLog()
		}},
	} {
		e.withTable(t, c.name, func(x *target) {
			x.sql(createEvents + c.clauses)
			jobs, ctx := x.appenders(), x.t.Context()
			for _, a := range jobs {
				a.run(ctx, a.nextBatch())
				if a.killAfterCommit(); !a.run(ctx, a.nextBatch()) {
					x.t.Error("the job was not killed")
				}
			}
			want := x.insertEvents(1)
			c.maintain(x)
			for _, a := range jobs {
				a.run(ctx, 2)
				a.run(ctx, 1)
				a.run(ctx, a.nextBatch())
				want = append(want, a.rows...)
			}
			allRead(x, want)
		})
	}
}

// testRace has three jobs append while Spark does. They pause after a few batches, because Spark is too slow to win otherwise.
func (e *engines) testRace(t *testing.T) {
	const inserts, batchesPerInsert = 20, 4
	for _, format := range []string{"iceberg", "delta"} {
		e.withTable(t, format, func(x *target) {
			x.sql(createEvents + "tblproperties ('commit.retry.num-retries' = 100, 'commit.retry.max-wait-ms' = 100)")
			jobs := x.appenders()
			var want []event
			var running sync.WaitGroup
			defer running.Wait()
			for n := 0; n < int(math.Ceil(*scale*inserts)) && !x.t.Failed(); n++ {
				for _, a := range jobs {
					running.Go(func() {
						for range batchesPerInsert {
							a.runWithKills(a.nextBatch())
						}
					})
				}
				want = append(want, x.insertEvents(n)...)
				running.Wait()
			}
			for _, a := range jobs {
				want = append(want, a.rows...)
				x.t.Logf("%s: %d batches, %d kills, %d of them at the commit", a.guard, a.batches, a.kills, len(must(failpoint.Fired(a.failpoints))))
			}
			allRead(x, want)
			x.maintain()
			allRead(x, want)
		})
	}
}
