package tablewrites

import (
	"testing"

	"fletch/format/iceberg"
	"fletch/format/sink"
	"fletch/local"
)

// A commit counts the files anew, so it would hide that the list has lost some.
func TestWriteAfterShortManifestList(t *testing.T) {
	l := newLake(t, "iceberg")
	l.add("a1 b2")
	l.catalog.edit(func(meta jsonObject) {
		summary := meta["snapshots"].([]any)[0].(jsonObject)["summary"].(jsonObject)
		summary["total-data-files"], summary["total-records"] = "3", "3"
	})
	const advice = "AllowMismatch(), and write its rows back with sink.Replace()"
	l.outcome(put(l, rows("c3")), advice)
	l.outcome(put(l, rows("a3"), l.partitions), advice)

	all := iceberg.Read[row](newJob(), "db.t", iceberg.Catalog(l.url), iceberg.AllowMismatch())
	l.outcome(l.run(write(l, all, sink.Replace()), local.Config{RunID: "repair"}), "")
	l.add("c3")
	l.expect("a1 b2 c3")
}
