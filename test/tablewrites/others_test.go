package tablewrites

import (
	"path"
	"slices"
	"strings"
	"testing"

	"fletch/fault"
	"fletch/format/sink"
	"fletch/internal/base/plan"
)

// stops checks that both the check and the commit of a repair name some evidence of other writers.
func (l *lake) stops(repair stagedRun, evidence string) {
	l.t.Helper()
	for _, err := range []error{repair.check(), repair.commit()} {
		l.outcome(err, evidence)
		if l.outcome(err, "--adopt"); !fault.IsStop(err) {
			l.t.Errorf("%v is not a stop", err)
		}
	}
}

func rebuildOf(runs ...*plan.Removal) *plan.Removal {
	all := &plan.Removal{All: true}
	for _, r := range runs {
		all.Files = slices.Concat(all.Files, r.Files)
	}
	return all
}

func TestRebuildTracesCompactedRows(t *testing.T) {
	inBoth(t, func(_ *testing.T, l *lake) {
		first := l.commitRun("a1 b1", nil)
		l.compact()
		second := l.commitRun("a2", nil)
		l.compact()
		l.compact()
		l.undo()
		l.stops(l.stageRun("c3", rebuildOf(second)), "has added the data file "+first.Files[0].Name[:20])
		l.commitRun("c3", rebuildOf(first, second))
		l.expect("c3")
	})
}

func TestRebuildStopsWithoutHistory(t *testing.T) {
	inBoth(t, func(_ *testing.T, l *lake) {
		all := rebuildOf(l.commitRun("a1", nil))
		l.compact()
		before := l.names(".parquet")
		l.expire()
		last := slices.DeleteFunc(l.names(".parquet"), func(name string) bool { return slices.Contains(before, name) })
		for _, name := range last {
			all.Files = append(all.Files, plan.Written{Name: path.Base(name)})
		}
		l.stops(l.stageRun("a2", all), "history shows the origin of 1 data file")
		l.expect("a1 z0")
	})
}

func TestRebuildTracesDeletes(t *testing.T) {
	for operation, stops := range map[string]bool{"DELETE": false, "UPDATE": true} {
		l := newLake(t, "delta")
		all := rebuildOf(l.commitRun("a1 a2", nil))
		l.add("a1", sink.Replace())
		key := l.lastCommitKey()
		l.overwrite(key, strings.Replace(l.text(key), "WRITE", operation, 1))
		if stops {
			l.stops(l.stageRun("a3", all), "(UPDATE) has added")
			l.expect("a1")
		} else {
			l.commitRun("a3", all)
			l.expect("a3")
		}
	}
}

func TestRebuildChecksItsOwnBase(t *testing.T) {
	inBoth(t, func(_ *testing.T, l *lake) {
		again := l.stageRun("a2", rebuildOf(l.commitRun("a1", nil)))
		l.outcome(again.check(), "")
		l.add("a9")
		l.stops(again, "has added the data file")
		l.expect("a1 a9")
	})
}

func TestRedoReplacesPartitionsOfItsJob(t *testing.T) {
	inBoth(t, func(_ *testing.T, l *lake) {
		l.add("c0")
		l.commitRun("b1", nil, l.partitions)
		second := l.commitRun("a2", nil, l.partitions)
		l.commitRun("a3 b3", second, l.partitions)
		l.expect("a3 b3 c0")
	})
}
