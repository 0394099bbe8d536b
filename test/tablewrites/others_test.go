package tablewrites

import (
	"path"
	"slices"
	"strings"
	"testing"

	"fletch/engine"
	"fletch/format/jsonio"
	"fletch/format/sink"
	"fletch/internal/base/plan"
	"fletch/local"
)

// stops checks that both the check and the commit of a repair name some evidence of other writers.
func (l *lake) stops(repair stagedRun, evidence string) {
	l.t.Helper()
	for _, err := range []error{repair.check(), repair.commit()} {
		l.outcome(err, evidence)
		l.stopped(err, "--adopt")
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
		l.addAsOther("a1", sink.Replace())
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
		l.addAsOther("a9")
		l.stops(again, "has added the data file")
		l.expect("a1 a9")
	})
}

func TestRedoReplacesPartitionsOfItsJob(t *testing.T) {
	inBoth(t, func(_ *testing.T, l *lake) {
		l.addAsOther("c0")
		l.commitRun("b1", nil, l.partitions)
		second := l.commitRun("a2", nil, l.partitions)
		l.commitRun("a3 b3", second, l.partitions)
		l.expect("a3 b3 c0")
	})
}

func adopting(config local.Config) local.Config {
	config.Adopt = true
	return config
}

func TestOthersRowsStopOnlyARebuild(t *testing.T) {
	withPipelines(t, func(p pipeline) {
		second := p.downstream
		p.deliver("mon", "a1")
		p.outcome(p.ingest(ordinary("mon"), second), "")
		second.addAsOther("a9")
		p.deliver("tue", "a2")
		p.outcome(p.ingest(ordinary("tue"), second), "")
		p.deliver("mon", "a3")
		p.stopped(p.ingest(rebuild("all"), second), "rows that other writers")
		p.expect("a1 a2")
		second.expect("a1 a2 a9")
		p.outcome(p.ingest(adopting(rebuild("all")), second), "")
		p.expect("a2 a3")
		second.expect("a2 a3")
	})
}

func TestOthersRowsOvertakeARebuild(t *testing.T) {
	withPipelines(t, func(p pipeline) {
		second := p.downstream
		p.deliver("mon", "a1")
		p.outcome(p.ingest(ordinary("mon"), second), "")
		p.deliver("mon", "a2")
		second.aroundCommit(func(commit func() error) error { second.addAsOther("a9"); return commit() })
		p.outcome(p.ingest(rebuild("all"), second), "--adopt")
		second.expect("a1 a9")
		p.outcome(p.ingest(adopting(rebuild("all")), second), "")
		p.outcome(p.ingest(ordinary("tue"), second), "")
		p.expect("a2")
		second.expect("a2")
	})
}

func TestRedoKeepsOthersPartitions(t *testing.T) {
	withPipelines(t, func(p pipeline) {
		load := func(config local.Config, text string) error {
			in := engine.Filter(jsonio.Read[row](engine.NewJob("load"), p.deliver(config.RunID, text)), hasPart)
			return p.run(write(p.lake, in, p.partitions), config)
		}
		p.addAsOther("")
		p.outcome(load(ordinary("mon"), "a1 b1"), "")
		p.outcome(load(ordinary("tue"), "b2"), "")
		p.addAsOther("b9 c9")
		p.outcome(load(redo("mon"), "a3 b3"), "")
		p.stopped(load(redo("mon"), "a4 b4 c4"), "rows that other writers")
		p.expect("a3 b2 b9 c9")
		p.outcome(load(adopting(redo("mon")), "a4 b4 c4"), "")
		p.expect("a4 b2 b9 c4")
	})
}
