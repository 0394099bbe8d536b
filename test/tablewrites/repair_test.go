package tablewrites

import (
	"encoding/json"
	"os"
	"slices"
	"testing"

	"fletch/engine"
	"fletch/format/jsonio"
	"fletch/format/sink"
	"fletch/format/source"
	"fletch/local"
)

// pipeline has a job that loads new files into a table, and one that copies its new rows to a second table.
type pipeline struct {
	*lake
	input      string
	downstream *lake
}

func withPipelines(t *testing.T, test func(pipeline)) {
	for first, second := range map[string]string{"delta": "iceberg", "iceberg": "delta"} {
		t.Run(first, func(t *testing.T) { test(pipeline{newLake(t, first), t.TempDir(), newLake(t, second)}) })
	}
}

func ordinary(id string) local.Config { return local.Config{RunID: id} }
func redo(id string) local.Config     { return local.Config{RunID: id, Redo: true} }
func rebuild(id string) local.Config  { return local.Config{RunID: id, Rebuild: true} }

// deliver writes or corrects the file of a night. A last row, which the jobs drop, makes it unlike all others.
func (p pipeline) deliver(night, text string) (path string) {
	var lines []byte
	for _, r := range append(rows(text), row{N: serial.Add(1)}) {
		lines = append(append(lines, must(json.Marshal(r))...), '\n')
	}
	path = p.input + "/" + night + ".jsonl"
	return must(path, os.WriteFile(path, lines, 0o644))
}

func hasPart(r row) bool { return r.Part != "" }

func (p pipeline) ingest(config local.Config, alsoTo ...*lake) error {
	in := engine.Filter(jsonio.ReadWith[row](engine.NewJob("ingest"), p.input, source.OnlyNewFiles()), hasPart)
	for _, l := range append([]*lake{p.lake}, alsoTo...) {
		write(l, in, l.create, sink.By("part"))
	}
	return p.run(in.Job(), config)
}

func (p pipeline) night(config local.Config, text string) {
	p.t.Helper()
	p.deliver(config.RunID, text)
	p.outcome(p.ingest(config), "")
}

func (p pipeline) copyNew(config local.Config) error {
	in := tail{lake: p.lake}.newRows(engine.NewJob("copy"))
	return p.run(write(p.downstream, in, p.downstream.create), config)
}

func TestRedo(t *testing.T) {
	withPipelines(t, func(p pipeline) {
		p.night(ordinary("mon"), "a1 b1")
		p.night(ordinary("tue"), "a2")
		p.add("a9")
		p.deliver("wed", "a3")
		p.night(redo("mon"), "a4 c4")
		p.expect("a2 a4 a9 c4")
		p.night(redo("mon"), "")
		p.outcome(p.ingest(ordinary("wed")), "")
		p.expect("a2 a3 a9")
	})
}

func TestRefusedRepairIsRepeated(t *testing.T) {
	for _, repair := range []local.Config{redo("mon"), rebuild("all")} {
		withPipelines(t, func(p pipeline) {
			second := p.downstream
			p.deliver("mon", "a1")
			p.outcome(p.ingest(ordinary("mon"), second), "")
			p.deliver("mon", "a2 b2")
			second.aroundCommit(func(func() error) error { return errForbidden })
			p.outcome(p.ingest(repair, second), "orbidden")
			p.outcome(p.ingest(ordinary("tue"), second), "--id "+repair.RunID)
			p.outcome(p.ingest(repair, second), "")
			p.expect("a2 b2")
			second.expect("a2 b2")
		})
	}
}

func TestRedoOfARestoredTable(t *testing.T) {
	withPipelines(t, func(p pipeline) {
		p.night(ordinary("mon"), "a1")
		p.night(ordinary("tue"), "a2")
		p.undo()
		p.outcome(p.ingest(redo("tue")), "")
		p.expect("a1 a2")

		p.outcome(p.ingest(redo("mon")), "")
		p.undo() // the first rows are back, so their input is not new
		p.night(ordinary("wed"), "a3")
		p.expect("a1 a2 a3")

		p.night(redo("mon"), "a4 b4")
		p.undo()
		p.night(redo("mon"), "a5")
		p.night(ordinary("thu"), "a6")
		p.expect("a2 a3 a5 a6")
	})
}

func TestInexactRedoChangesNoOutput(t *testing.T) {
	overwrite := func(l *lake) { l.addAsOther("a1", l.partitions) }
	for hasOthers, change := range map[bool]func(*lake){false: (*lake).compact, true: overwrite} {
		withPipelines(t, func(p pipeline) {
			second := p.downstream
			p.deliver("mon", "a1 a2")
			p.outcome(p.ingest(ordinary("mon"), second), "")
			change(second)
			p.deliver("mon", "a3")
			files := func() []string { return slices.Concat(p.names(""), second.names("")) }
			before, err := files(), p.ingest(redo("mon"), second)
			p.stopped(err, "is no longer part of the table")
			if p.outcome(err, "--rebuild"); !slices.Equal(files(), before) {
				p.t.Errorf("the files were %v, and are %v", before, files())
			}
			all := rebuild("all")
			if hasOthers {
				p.stopped(p.ingest(all, second), "--adopt")
				all.Adopt = true
			}
			p.outcome(p.ingest(all, second), "")
			p.deliver("tue", "b1")
			p.outcome(p.ingest(ordinary("tue"), second), "")
			p.expect("a3 b1")
			second.expect("a3 b1")
		})
	}
}

func TestCompactionOvertakesARedo(t *testing.T) {
	withPipelines(t, func(p pipeline) {
		second := p.downstream
		p.deliver("mon", "a1")
		p.outcome(p.ingest(ordinary("mon"), second), "")
		p.deliver("mon", "a2 b2")
		second.aroundCommit(func(commit func() error) error { second.compact(); return commit() })
		p.outcome(p.ingest(redo("mon"), second), "is no longer part of the table")
		second.expect("a1")
		p.outcome(p.ingest(redo("mon"), second), "--rebuild")
		p.outcome(p.ingest(rebuild("all"), second), "")
		p.outcome(p.ingest(ordinary("tue"), second), "")
		p.expect("a2 b2")
		second.expect("a2 b2")
	})
}

func TestRedoOfPartitions(t *testing.T) {
	withPipelines(t, func(p pipeline) {
		load := func(config local.Config, text, want string) {
			p.t.Helper()
			in := engine.Filter(jsonio.Read[row](newJob(), p.deliver(config.RunID, text)), hasPart)
			p.outcome(p.run(write(p.lake, in, p.partitions), config), "")
			p.expect(want)
		}
		p.add("a0 d0")
		load(ordinary("mon"), "a1 b1 c1", "a1 b1 c1 d0")
		load(ordinary("tue"), "b2", "a1 b2 c1 d0")
		p.add("a9")
		load(redo("mon"), "a3 b3 d3", "a3 a9 b2 d3")
		load(redo("mon"), "a4 b4 d4", "a4 a9 b2 d4")
		load(redo("tue"), "b5", "a4 a9 b5 d4")
	})
}

func TestDownstreamJobNamesItsRuns(t *testing.T) {
	withPipelines(t, func(p pipeline) {
		for _, night := range []string{"a1", "a2", "a3"} {
			p.night(ordinary(night), night)
			p.outcome(p.copyNew(ordinary("copy-"+night)), "")
		}
		p.night(redo("a1"), "b1 c1")
		p.night(redo("a3"), "")
		p.night(ordinary("a4"), "a4")
		for _, run := range []string{"copy-a1", "copy-a3"} {
			p.outcome(p.copyNew(ordinary("next")), run)
			p.outcome(p.copyNew(redo(run)), "")
		}
		p.downstream.expect("a2 b1 c1")
		p.outcome(p.copyNew(ordinary("next")), "")
		p.downstream.expect("a2 a4 b1 c1")

		p.deliver("a2", "b2 c2")
		p.outcome(p.ingest(rebuild("all")), "")
		p.outcome(p.copyNew(ordinary("last")), "--rebuild")
		p.outcome(p.copyNew(redo("copy-a2")), "--rebuild")
		p.outcome(p.copyNew(rebuild("all")), "")
		p.outcome(p.copyNew(ordinary("last")), "")
		p.downstream.expect("a4 b1 b2 c1 c2")
	})
}
