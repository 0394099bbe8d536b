package runsim

import (
	"fmt"
	"path"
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
	kind    string
	restore func() // of its backup; nil if there is none
	// keepsOption says that the user has followed the advice to write it with sink.CommitByManifest.
	keepsOption bool
	note        string // the content of another program's file in it; empty if there is none
}

const noteName = "/.note"

var nextNote = map[string]string{"": "first", "first": "second", "second": ""}

func (w *world) newOutput(kind string) *output {
	o := &output{kind: kind}
	tree := backend.Tree{Volume: w.disk, Name: fmt.Sprintf("out/%d-%s", len(w.outputs), kind)}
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

func (o *output) rows() []oracle.Stored {
	rows, _ := o.Rows() //nolint:errcheck // observe reports it
	return oracle.Unstamp(rows)
}

// contains reports whether a path, a URL or a key leads into the output.
func (o *output) contains(name string) bool { return strings.Contains(name, path.Base(o.URL())) }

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

// hidesChanges reports whether a retry would have no means to notice a change of an output.
func (w *world) hidesChanges(o *output) bool {
	if _, isDirectory := o.directory(); isDirectory { // the times of stamped runs, which lead to all outputs, are in it
		return w.setup.Has("stamped") && !w.setup.Has("state-dir") && len(w.pipeline.outputs) > 1
	}
	unfinished := slices.ContainsFunc(w.commands, func(c *command) bool { return !c.done })
	return unfinished && w.setup.Has("replace") && w.setup.Has("resume") // such a run stores nothing in a table
}

func (w *world) remove(o *output) {
	o.Remove()
	w.reset(o)
}

func (w *world) backUp(o *output) {
	restore, restored := o.Backup(), w.model.Backup(o.URL())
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
	w.reset(o)
}

func (w *world) rollBack(o *output) {
	if !o.Output.(backend.Table).Rollback() {
		w.skip()
		return
	}
	w.reset(o)
}

func (w *world) reset(o *output) {
	o.note = o.readNote()
	w.model.Reset(o.URL(), o.rows())
}

func (w *world) truncate(o *output) {
	if len(o.rows()) == 0 {
		w.skip()
		return
	}
	switch table := o.Output.(type) {
	case backend.Table:
		w.model.Surprise(o.URL())
		table.Truncate()
	case *backend.Database: // the engine can't see a connector's rows, so it can't warn
		table.Truncate()
	}
	w.model.Truncate(o.URL())
}

func (*world) vacuum(o *output) { o.Output.(backend.Table).Vacuum() }

func (w *world) optimize(e script.Event) {
	if o := w.output(e); o != nil && len(o.rows()) > 0 {
		o.Output.(backend.Table).Optimize()
	} else {
		w.skip()
	}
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
		return &oracle.Violation{Kind: oracle.Undone, Place: o.URL(), Detail: fmt.Sprintf("%q, want %q", note, o.note)}
	}
	return nil
}

func (w *world) checkStrays() {
	// A backup, or an abandonment that has not reached an output, may leave parts where no job writes any more.
	if w.setup.Has("fresh") && w.happened("restore", "unreachable") {
		return
	}
	for _, o := range w.pipeline.outputs {
		if d, ok := o.directory(); ok && w.violation == nil && len(d.Strays()) > 0 {
			w.report(&oracle.Violation{Kind: oracle.Stray, Place: o.URL(), Detail: d.Strays()[0]})
		}
	}
}
