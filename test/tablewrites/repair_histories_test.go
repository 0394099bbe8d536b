package tablewrites

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"fletch/test/seed"
)

// TestRandomRepairs mixes nights, corrections, restores and compactions, and follows the advice of each stop.
func TestRandomRepairs(t *testing.T) {
	withPipelines(t, func(p pipeline) {
		o := &operator{
			pipeline:  p,
			random:    seed.Rand(p.t),
			files:     map[string]string{},
			readers:   map[string]string{},
			compacted: map[string]bool{},
		}
		o.load()
		steps := []func(){o.load, o.load, o.correct, o.correct, o.correct, o.catchUp, o.catchUp, o.maintain}
		for i := 0; i < 20 && !p.t.Failed(); i++ {
			steps[o.random.IntN(len(steps))]()
			o.expect(o.allRows())
		}
		o.catchUp()
	})
}

// operator runs a pipeline, and knows what it should do.
type operator struct {
	pipeline
	random    *rand.Rand
	names     int
	files     map[string]string // their rows
	readers   map[string]string // the run of each file
	compacted map[string]bool   // runs
	// rewritten says that the table was rebuilt or restored since the downstream job last ran.
	rewritten bool
}

func (o *operator) newName(kind string) string {
	o.names++
	return fmt.Sprint(kind, "-", o.names)
}

func (o *operator) fill(file string) {
	o.files[file] = ""
	for range o.random.IntN(4) {
		o.files[file] += fmt.Sprintf(" %c%d", "abc"[o.random.IntN(3)], o.random.IntN(10))
	}
	o.t.Logf("%s has%s", file, o.files[file])
	o.deliver(file, o.files[file])
}

func (o *operator) allRows() string {
	all := strings.Join(slices.Collect(maps.Values(o.files)), "")
	return strings.Join(slices.Sorted(strings.FieldsSeq(all)), " ")
}

func (o *operator) load() {
	night := o.newName("night")
	o.fill(night)
	o.readers[night] = night
	o.outcome(o.ingest(ordinary(night)), "")
}

func (o *operator) correct() {
	file := slices.Sorted(maps.Keys(o.files))[o.random.IntN(len(o.files))]
	o.fill(file)
	run := o.readers[file]
	if o.compacted[run] {
		o.outcome(o.ingest(redo(run)), "--rebuild")
		o.rebuildTable()
		return
	}
	if o.outcome(o.ingest(redo(run)), ""); o.random.IntN(6) == 0 {
		o.t.Log("restore, and redo again")
		o.undo()
		o.rewritten = true
		o.outcome(o.ingest(redo(run)), "")
	}
}

func (o *operator) rebuildTable() {
	run := o.newName("rebuild")
	o.t.Log(run)
	o.outcome(o.ingest(rebuild(run)), "")
	for file := range o.files {
		o.readers[file] = run
	}
	o.rewritten = true
}

func (o *operator) maintain() {
	o.t.Log("compact")
	o.compact()
	for file, text := range o.files {
		if text != "" {
			o.compacted[o.readers[file]] = true
		}
	}
}

var downstreamRun = regexp.MustCompile(`copy-\d+`)

func (o *operator) catchUp() {
	run := o.newName("copy")
	err := o.copyNew(ordinary(run))
	if o.t.Log(run, err); err != nil {
		if o.rewritten && strings.Contains(err.Error(), "--rebuild") {
			o.outcome(o.copyNew(rebuild(o.newName("copy"))), "")
		}
		for _, named := range slices.Compact(downstreamRun.FindAllString(err.Error(), -1)) {
			o.outcome(o.copyNew(redo(named)), "")
		}
		o.outcome(o.copyNew(ordinary(run)), "")
	}
	o.rewritten = false
	o.downstream.expect(o.allRows())
}
