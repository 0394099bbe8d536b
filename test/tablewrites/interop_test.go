package tablewrites

import (
	"strings"
	"testing"

	"fletch/format/sink"
)

// These tests keep what test/tables has shown other engines to need.

func TestDeltaRequiresOnlyWhatEveryRowHas(t *testing.T) {
	type inner struct{ N int64 }
	l := newLake(t, "delta")
	l.outcome(put(l, []struct {
		Always inner
		Maybe  *struct{ Deep inner }
		List   []inner
		Map    map[string]inner
	}{{}}), "")
	if first := l.text(l.names("00.json")[0]); strings.Count(first, `\":false`) != 2 {
		t.Errorf("only Always and Always.N should be required:\n%s", first)
	}
}

func TestIcebergIsNotPartitionedByAnArray(t *testing.T) {
	l, records := newLake(t, "iceberg"), []struct{ Digest [2]byte }{{}}
	l.outcome(put(l, records, sink.By("digest")), "Spark can't read")
	l.outcome(put(l, records, sink.By("bucket(4, digest)")), "")
}
