package runsim

import (
	"fmt"
	"slices"
	"strings"

	"fletch/test/runsim/internal/backend"
	"fletch/test/runsim/internal/oracle"
	"fletch/test/runsim/internal/script"
)

// The kinds of outputs.
var (
	directoryKinds = []string{"dir", "manifest", "store"} // two protocols on the disk, and the bucket
	tableKinds     = []string{"disk-table", "table"}
	outputKinds    = slices.Concat(directoryKinds, tableKinds, []string{"db"})
)

const maxOutputs = 4

// output is an output, with what other programs keep of it.
type output struct {
	backend.Output
	name, kind string // the name is the oracle's, and stays when it moves
	removed    func() // tells the oracle
	restore    func() // of its backup; nil if there is none
	hasHistory bool   // no vacuum has removed the files of old versions
	note       string // the content of another program's file in it; empty if there is none
}

const noteName = "/.note"

var nextNote = map[string]string{"": "first", "first": "second", "second": ""}

func (w *world) newOutput(kind, parent string) *output {
	o := &output{name: fmt.Sprintf("%d-%s", len(w.outputs), kind), kind: kind, hasHistory: true}
	o.removed = w.model.Backup(o.name)
	tree := &backend.Tree{Volume: w.disk, Name: parent + "/" + o.name}
	if kind == "store" || kind == "table" {
		tree.Volume = w.bucket
	}
	switch {
	case kind == "db":
		o.Output = backend.NewDatabase(tree.Name)
	case slices.Contains(tableKinds, kind):
		o.Output = backend.Table{Tree: tree}
	default:
		o.Output = backend.Directory{Tree: tree}
	}
	w.outputs = append(w.outputs, o)
	return o
}

func (o *output) directory() (backend.Directory, bool) {
	d, ok := o.Output.(backend.Directory)
	return d, ok
}

func (o *output) rows() []oracle.Row {
	rows, _ := o.Rows() //nolint:errcheck // observe reports it
	return rows
}

func (o *output) rowsOf(r *run) []oracle.Row {
	return slices.DeleteFunc(o.rows(), func(row oracle.Row) bool { return row.Run != r.name })
}

func (o *output) isStateless() bool {
	db, ok := o.Output.(*backend.Database)
	return ok && !db.HasState()
}

// contains reports whether a path, a URL or a key leads into the output.
func (o *output) contains(name string) bool { return strings.Contains(name, o.name) }

// output returns the pipeline's first output of the kind that an event names, or nil.
func (w *world) output(e script.Event) *output {
	for _, o := range w.pipeline.outputs {
		if e.Has(o.kind) {
			return o
		}
	}
	return nil
}

// maintenance returns a verb that changes an output once no job is running.
func maintenance(change func(*world, *output)) func(*world, script.Event) {
	return func(w *world, e script.Event) {
		w.drain()
		if o := w.output(e); o != nil && w.violation == nil && !w.hidesChanges(o) {
			change(w, o)
		} else {
			w.skip()
		}
	}
}

// hidesChanges reports whether a retry would have no means to notice a change of an output: it is a database without
// state, or has the times of stamped runs, without which these have other outputs.
func (w *world) hidesChanges(o *output) bool {
	if o.isStateless() && w.setup.Has("resume") && !readsNewFiles(w.setup) {
		return w.isUnfinished(mainJob)
	}
	_, isDirectory := o.directory()
	return isDirectory && w.setup.Has("stamped") && !w.setup.Has("state-dir") && len(w.pipeline.outputs) > 1
}

func (w *world) remove(o *output) {
	o.Remove()
	o.removed()
	o.note = ""
}

func (w *world) backUp(o *output) {
	if len(o.rows()) == 0 {
		w.facts = append(w.facts, "empty-backup")
	}
	restore, restored := o.Backup(), w.model.Backup(o.name)
	o.restore = func() {
		restore()
		restored()
	}
}

func (w *world) restore(o *output) {
	if o.restore == nil {
		w.skip()
		return
	}
	o.restore()
	o.note = o.readNote()
}

// relocate moves an output with its state, and gives the job the new address.
func (w *world) relocate(o *output) {
	if len(o.rows()) == 0 {
		w.facts = append(w.facts, "empty-move")
	}
	o.Move(fmt.Sprintf("out%d/%s", w.processes, o.name))
	o.restore = nil
}

// rollBack takes back a table's latest change, like RESTORE.
func (w *world) rollBack(o *output) {
	if !o.hasHistory || !o.Output.(backend.Table).Rollback() {
		w.skip()
		return
	}
	w.report(w.model.Revert(o.name, o.rows(), false))
}

func (w *world) truncate(o *output) {
	if len(o.rows()) == 0 {
		w.skip()
		return
	}
	w.unusualIf(w.isRepairing(), "truncate")
	o.Output.(interface{ Truncate() }).Truncate()
	w.model.Set(o.name, nil, oracle.Waived)
}

// insert adds a row of another program.
func (w *world) insert(o *output) {
	if table, ok := o.Output.(backend.Table); ok && !table.Exists() {
		w.skip()
		return
	}
	w.unusualIf(w.isRepairing(), "insert")
	w.inserts++
	o.Output.(interface{ Insert(backend.Row) }).Insert(backend.Row{ID: -w.inserts, Region: "other"})
	w.model.Set(o.name, o.rows(), oracle.Waived)
}

// vacuum spares no recent file, unlike a real one. So it is ordinary only between runs.
func (w *world) vacuum(o *output) {
	mayHaveStaged := func(c *command) bool { return c.failed && c.id == "" }
	w.unusualIf(w.isUnfinished(mainJob, secondJob) || slices.ContainsFunc(w.commands, mayHaveStaged), "vacuum")
	o.hasHistory = o.hasHistory && !w.present.Has("old")
	o.Output.(backend.Table).Vacuum(w.present.Has("old"))
}

func (w *world) optimize(e script.Event) {
	o := w.output(e)
	if o == nil || len(o.rows()) == 0 {
		w.skip()
		return
	}
	w.unusualIf(w.isRepairing(), "optimize")
	o.Output.(backend.Table).Optimize()
}

// meddle lets another program create its file in a directory, then replace it, and then delete it.
func (w *world) meddle(e script.Event) {
	o := w.output(e)
	if o == nil || len(o.rows()) == 0 {
		w.skip()
		return
	}
	d, _ := o.directory()
	o.note = nextNote[o.note]
	if o.note == "" {
		d.Volume.Remove(d.Name + noteName)
	} else {
		d.Volume.Put(d.Name+noteName, backend.File{Content: []byte(o.note)})
	}
}

func (o *output) readNote() string {
	d, ok := o.directory()
	if !ok {
		return ""
	}
	return string(d.Volume.Files(d.Name + noteName)[d.Name+noteName].Content)
}

func (o *output) checkNote() *oracle.Violation {
	if note := o.readNote(); note != o.note {
		return &oracle.Violation{Kind: "undone", Detail: fmt.Sprintf("%s has %q, want %q", o.name, note, o.note)}
	}
	return nil
}

// checkStrays looks for parts that were never committed. Fletch ignores them, but other readers may not.
func (w *world) checkStrays() {
	// These may leave a part after the last clean-up, or where no job writes any more.
	if w.happened("power-cut", "delay", "freeze", "stall", "restore", "relocate", "abandon") {
		return
	}
	for _, o := range w.pipeline.outputs {
		if d, ok := o.directory(); ok && w.violation == nil && len(d.Strays()) > 0 {
			w.report(&oracle.Violation{Kind: "stray", Detail: d.Strays()[0]})
		}
	}
}
