package runsim

import (
	"slices"

	"fletch/test/runsim/internal/script"
)

// pipeline is what the team has deployed.
type pipeline struct {
	outputs  []*output
	mart     *output // of the downstream job
	build    int     // the version of the code
	argument int     // one that does not affect the rows
	switched bool    // directories on the disk have the other protocol
	wide     bool    // directories get one more column
}

func (p pipeline) sameCommand(other pipeline) bool {
	return p.argument == other.argument && slices.Equal(p.outputs, other.outputs)
}

// traits are the options of a script's first line, besides its outputs: see docs/internals/run-simulator.md. The
// condition of each refers only to those before it.
var traits = []trait{
	{"repairs", 0, nil},
	{"daily", 4, nil},
	{"replace", 4, lacks("daily")},
	{"dated", 20, readsNewFiles},
	{"full-load", 15, readsOneInbox},
	{"fresh", 3, has("daily")},
	{"stamped", 8, has("fresh")},
	{"unnamed", 3, mayBeUnnamed},
	{"resume", 3, has("unnamed")},
	{"state-dir", 5, nil},
	{"checkpoint", 4, nil},
	{"partitioned", 3, nil},
	{"shuffle", 4, nil},
	{"remote-input", 3, nil},
	{"output-args", 2, nil},
}

type trait struct {
	name    string
	oneIn   int // of the generated pipelines to which it applies; zero if it is never drawn
	applies condition
}

// traitsFor returns the traits that go with those of a pipeline.
func traitsFor(setup script.Event) (names []string) {
	for _, t := range traits {
		if t.applies.holds(setup) {
			names = append(names, t.name)
		}
	}
	return names
}

// condition is a condition on a script's first line. nil always holds.
type condition func(setup script.Event) bool

func (c condition) holds(setup script.Event) bool { return c == nil || c(setup) }

func has(anyOf ...string) condition {
	return func(setup script.Event) bool { return slices.ContainsFunc(anyOf, setup.Has) }
}

func lacks(allOf ...string) condition {
	return func(setup script.Event) bool { return !has(allOf...)(setup) }
}

var (
	readsNewFiles  = lacks("daily", "replace")
	readsOneInbox  = lacks("daily", "replace", "dated")
	readsByNight   = has("daily", "dated")
	appendsInPlace = lacks("replace", "fresh")
	isRepaired     = has("repairs")
)

// mayBeUnnamed reports whether retries are safe without names, and repairs can tell the runs apart.
func mayBeUnnamed(setup script.Event) bool {
	return lacks("daily", "full-load")(setup) && (!isRepaired(setup) || readsNewFiles(setup))
}

// setUp plays a script's first line, which also begins the first night.
func (w *world) setUp(e script.Event) {
	w.supplier = supplier{volume: w.disk, root: "in"}
	if e.Has("remote-input") {
		w.supplier.volume = w.bucket
	}
	if isRepaired(e) {
		w.owners, w.scheduler.AfterCommit = map[string]*command{}, w.observe
	}
	w.addOutput(e)
	w.pipeline.mart = w.newOutput("mart")
	w.night(nil)
}

func (w *world) addOutput(e script.Event) {
	if len(w.pipeline.outputs) >= maxOutputs || w.swapsOutputs("drop-output") {
		w.skip()
		return
	}
	for _, kind := range e {
		if slices.Contains(outputKinds, kind) {
			w.pipeline.outputs = append(slices.Clip(w.pipeline.outputs), w.newOutput(kind))
		}
	}
	w.pipeline.build++
}

func (w *world) dropOutput(e script.Event) {
	outputs := w.pipeline.outputs
	i := slices.Index(outputs, w.output(e))
	if i < 0 || len(outputs) == 1 || w.swapsOutputs("add-output") {
		w.skip()
		return
	}
	w.pipeline.outputs = slices.Concat(outputs[:i], outputs[i+1:])
	w.pipeline.build++
}

// swapsOutputs reports whether a full load would have both gained and lost an output. Its name then means another run.
func (w *world) swapsOutputs(opposite string) bool {
	return has("daily", "full-load")(w.setup) && w.happened(opposite)
}

func (w *world) deploy(script.Event) { w.pipeline.build++ }

// switchProtocol adds sink.CommitByManifest to the outputs that lack it, and removes it from the others.
func (w *world) switchProtocol(script.Event) {
	w.pipeline.switched = !w.pipeline.switched
	w.pipeline.build++
}

func (w *world) changeArgument(script.Event) { w.pipeline.argument++ }

func (w *world) widen(script.Event) {
	w.drain()
	w.pipeline.wide = true
	w.pipeline.build++
}
