//go:build spark

package tables

import (
	"fmt"
	"testing"
	"time"

	"fletch/engine"
	"fletch/local"
)

// testRestores checks that an audit understands how other engines record their restores.
func (e *engines) testRestores(t *testing.T) {
	e.withTable(t, "delta", func(x *target) {
		times := x.threeRuns()
		x.sql("restore table $t to version as of 1")
		x.expectUndone("known known")
		x.sql("restore table $t to timestamp as of '" + times[1] + "'")
		x.expectUndone("known")
		x.call("restore_with_delta_rs", x.root, times[0])
		x.expectUndone("known known")
		x.call("restore_with_delta_rs", x.root, 3)
		x.expectUndone("")
		x.recreate()
	})
	e.withTable(t, "iceberg", func(x *target) {
		times := x.threeRuns()
		latest := x.sql("select concat('', snapshot_id, 'L') from $t.refs")[0][0]
		x.sql("call iceberg.system.rollback_to_timestamp('$t', timestamp '" + times[0] + "')")
		x.expectUndone("known known")
		x.sql(fmt.Sprintf("call iceberg.system.cherrypick_snapshot('$t', %s)", latest))
		x.expectUndone("known")
		x.sql(fmt.Sprintf("call iceberg.system.set_current_snapshot('$t', %s)", latest))
		x.expectUndone("")
		x.recreate()
	})
}

// threeRuns returns a time after each run.
func (x *target) threeRuns() (times []string) {
	x.sql(createEvents)
	for batch := range 3 {
		job, named := engine.NewJob("runs"), config
		named.RunID = fmt.Sprint(batch)
		write(engine.FromSlice(job, events("Fletch", batch)), x.catalog, x.query.name)
		must(local.Run(x.t.Context(), job, named))
		x.sql("select 1") // engines round times, so these must not be close to a commit
		times = append(times, time.Now().UTC().Format("2006-01-02T15:04:05.000Z"))
		x.sql("select 1")
	}
	return times
}

func (x *target) recreate() {
	x.sql("replace table $t using $format as select * from $t")
	x.expectUndone("")
	x.sql("create or replace table $t using $format as select * from $t where batch = 0")
	x.expectUndone("unknown")
	x.sql("replace table $t (writer string, batch bigint, part bigint) using $format")
	x.expectUndone("known known known")
}

func (x *target) expectUndone(want string) {
	x.t.Helper()
	job := write(engine.FromSlice(engine.NewJob("audit"), []event{}), x.catalog, x.query.name)
	sink := job.Program()[len(job.Program())-1].In(must(job.Graph()))
	_, audit, err := sink.Steps.Audit(x.t.Context(), "state")
	x.check(err)
	var got []string
	for _, id := range audit.Undone {
		if id == "" {
			got = append(got, "unknown")
		} else {
			got = append(got, "known")
		}
	}
	if fmt.Sprint(got) != "["+want+"]" || len(audit.Revived) > 0 {
		x.t.Errorf("got %+v, want the undone commits [%s]", audit, want)
	}
}
