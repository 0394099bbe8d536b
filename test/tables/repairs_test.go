//go:build spark

package tables

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"fletch/engine"
	"fletch/format/jsonio"
	"fletch/format/source"
	"fletch/local"
)

// testRepairs has other engines read redos and rebuilds, and delete rows between them.
func (e *engines) testRepairs(t *testing.T) {
	for name, properties := range map[string]string{
		"delta":   "delta.enableDeletionVectors = true, delta.checkpointInterval = 3",
		"iceberg": "write.delete.mode = 'merge-on-read'",
	} {
		e.withTable(t, name, func(x *target) {
			x.sql(createEvents + "tblproperties (" + properties + ")")
			x.withoutReaders("delta-rs dataset") // it lacks deletion vectors
			input, redo := t.TempDir(), local.Config{RunID: "mon", Redo: true}
			x.check(x.ingest(input, local.Config{RunID: "mon"}, 1))
			x.check(x.ingest(input, local.Config{RunID: "tue"}, 2, 3))
			others := append(x.insertEvents(9), events("tue", 2)...)
			x.sql("delete from $t where batch = 3")
			if x.query.isIceberg {
				x.sql("call iceberg.system.rewrite_manifests('$t')")
			}
			x.check(x.ingest(input, redo, 4))
			allRead(x, slices.Concat(others, events("mon", 4)))
			x.expectRedoInHistory()
			x.check(x.ingest(input, redo))
			allRead(x, others)

			err := x.ingest(input, local.Config{RunID: "tue", Redo: true}, 5)
			if !strings.Contains(fmt.Sprint(err), "deleted rows could return") {
				x.t.Errorf("got the error %v", err)
			}
			rebuild := local.Config{RunID: "all", Rebuild: true}
			if err := x.ingest(input, rebuild, 6); !strings.Contains(fmt.Sprint(err), "other writers") {
				x.t.Errorf("got the error %v", err)
			}
			rebuild.Adopt = true
			x.check(x.ingest(input, rebuild, 6))
			x.maintain()
			allRead(x, append(events("tue", 5), events("all", 6)...))
		})
	}
}

// ingest writes the file of a run, and loads it.
func (x *target) ingest(dir string, run local.Config, batches ...int) error {
	var lines []byte
	for _, batch := range batches {
		for _, e := range events(run.RunID, batch) {
			lines = fmt.Appendf(lines, `{"writer": %q, "batch": %d, "part": %d}`+"\n", e.Writer, e.Batch, e.Part)
		}
	}
	x.check(os.WriteFile(dir+"/"+run.RunID+".jsonl", lines, 0o644))
	in := jsonio.ReadWith[event](engine.NewJob("ingest"), dir, source.OnlyNewFiles())
	_, err := local.Run(x.t.Context(), write(in, x.catalog, x.query.name), run)
	return err
}

func (x *target) expectRedoInHistory() {
	if x.query.isIceberg {
		x.holds("select summary['fletch.job'] = 'ingest' and summary['fletch.run'] = 'mon' from $t.snapshots " +
			"where summary['fletch.repair'] = 'redo'")
		return
	}
	const want = "[[ingest mon redo] [ingest mon redo]]"
	if got := fmt.Sprint(x.call("last_parameters", x.root, "fletchJob", "fletchRun", "fletchRepair")); got != want {
		x.t.Errorf("the histories have %s, want %s", got, want)
	}
}
