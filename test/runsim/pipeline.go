package runsim

import (
	"slices"

	"fletch/test/runsim/internal/script"
)

// pipeline is what the team has deployed.
type pipeline struct {
	outputs []*output
	mart    *output // of the downstream job

	code     int      // its version
	drops    []string // the regions that the main job's code drops
	renamed  int      // how often the main job was
	declared bool     // the code has AllowRereading, AllowEqualFiles and IgnoreFlags, as far as they are true
	switched bool     // directories on the disk have the other protocol
	wide     bool     // directories get one more column

	tag       int // an argument that selects no rows
	selection int // an argument that does: an index in selections
	respelled bool
}

var selections = [][]string{mainRegions, mainRegions[:1], mainRegions[1:]}

// traits are the options of a script's first line, besides its outputs. Without any, named runs append the new files of
// one directory. The condition of each refers only to those before it.
var traits = []trait{
	{"daily", 4, nil},                                  // a run reads all of its night's directory
	{"replace", 6, nil},                                // it replaces the outputs
	{"dated", 8, readsNewFiles},                        // it appends the new files of its night's directory
	{"full-load", 15, readsOneInbox},                   // the first run lacks OnlyNewFiles
	{"fresh", 4, both(has("daily"), lacks("replace"))}, // each run creates its own directories
	{"stamped", 8, has("fresh")},                       // whose names come from job.Submitted
	{"upsert", 12, lacks("replace", "dated", "fresh", "full-load")},
	{"equal", 6, both(readsByNight, lacks("upsert"))}, // each night's files have the same content
	{"lookup", 6, nil},                                // the job also reads a lookup table
	{"declared", 3, nil},                              // see pipeline.declared
	{"unnamed", 3, lacks("full-load", "fresh")},       // there is no --id
	{"resume", 3, has("unnamed")},                     // a retry has --resume
	{"state-dir", 5, nil},                             // there is --checkpoints
	{"checkpoint", 5, nil},
	{"partitioned", 4, nil},          // sink.By, and ReplacePartitions
	{"whole", 4, has("partitioned")}, // but directories are replaced as a whole
	{"shuffle", 6, nil},              // two tasks write
	{"remote-input", 3, nil},
	{"output-args", 2, nil}, // the arguments name the outputs
}

type trait struct {
	name    string
	oneIn   int // of the generated pipelines to which it applies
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

func both(a, b condition) condition {
	return func(setup script.Event) bool { return a(setup) && b(setup) }
}

var (
	readsNewFiles  = lacks("daily", "replace")
	readsOneInbox  = lacks("daily", "replace", "dated")
	readsByNight   = has("daily", "dated")
	appendsInPlace = lacks("replace", "fresh")
	appendsBlindly = both(both(has("daily"), has("unnamed")), lacks("replace")) // a retry looks like a new run
	appendsByName  = both(has("daily"), lacks("replace", "unnamed"))

	replacesByName = both(has("replace"), lacks("unnamed"))
	mayRefresh     = func(setup script.Event) bool { return readsOneInbox(setup) || replacesByName(setup) }

	replacesDirectoryPartitions = both(has("partitioned"), lacks("whole"))
)

// keepsOldParts reports whether a run may leave parts of earlier ones in a directory.
func keepsOldParts(setup script.Event) bool {
	return appendsInPlace(setup) || setup.Has("replace") && replacesDirectoryPartitions(setup)
}

// findsCopies reports whether all runs of a pipeline must notice a file that is delivered again.
func findsCopies(setup script.Event) bool {
	return lacks("full-load", "fresh", "equal")(setup) && (readsNewFiles(setup) || appendsByName(setup))
}

// mayStop reports whether a pipeline may stop by its nature.
func mayStop(setup script.Event) bool {
	needsDeclaration := setup.Has("equal") || setup.Has("lookup") && appendsByName(setup)
	upsertsLate := both(has("upsert"), has("daily"))(setup)
	return needsDeclaration && !setup.Has("declared") || upsertsLate || setup.Has("full-load")
}

// suitsRedos reports whether all outputs record the runs of a pipeline, and none overwrites a part of another.
func suitsRedos(setup script.Event) bool {
	overwrites := setup.Has("upsert") || setup.Has("replace") && setup.Has("partitioned")
	return !overwrites && (!setup.Has("unnamed") || readsNewFiles(setup))
}

// setUp plays a script's first line, which also begins the first night.
func (w *world) setUp(e script.Event) {
	w.supplier = supplier{volume: w.disk, root: "in", counts: map[int64]int64{}, copied: map[copyOf]int{}}
	if e.Has("remote-input") {
		w.supplier.volume = w.bucket
	}
	w.unusualIf(mayStop(e), "pipeline")
	w.pipeline.declared = e.Has("declared")
	w.addOutput(e)
	w.pipeline.mart = w.newOutput("mart", "out")
	if e.Has("lookup") {
		w.changeLookup(nil)
	}
	w.night(nil)
}

// addOutput can put an output inside the input.
func (w *world) addOutput(e script.Event) {
	if len(w.pipeline.outputs) >= maxOutputs {
		w.skip()
		return
	}
	parent, before := "out", w.pipeline.outputs
	if e.Has("inside") {
		parent = w.supplier.root
	}
	for _, kind := range e {
		if slices.Contains(outputKinds, kind) {
			w.pipeline.outputs = append(slices.Clip(w.pipeline.outputs), w.newOutput(kind, parent))
		}
	}
	w.pipeline.code++
	if before != nil {
		w.undos = append(w.undos, func() { w.pipeline.outputs = before })
	}
}

func (w *world) dropOutput(e script.Event) {
	outputs := w.pipeline.outputs
	i := slices.Index(outputs, w.output(e))
	if i < 0 || len(outputs) == 1 {
		w.skip()
		return
	}
	w.paused, w.pipeline.outputs = outputs, slices.Concat(outputs[:i], outputs[i+1:])
	w.pipeline.code++
}

// restartOutput gives the job the outputs that it had before one was dropped.
func (w *world) restartOutput(script.Event) {
	if w.paused == nil {
		w.skip()
		return
	}
	w.pipeline.outputs, w.paused = w.paused, nil
	w.pipeline.code++
}

func (w *world) deploy(e script.Event) {
	w.pipeline.code++
	switch {
	case e.Has("drops-all"):
		w.pipeline.drops = mainRegions
	case e.Has("drops-some"):
		w.pipeline.drops = mainRegions[1:]
	default:
		w.pipeline.drops = nil
	}
}

// respell writes the paths of the input and the outputs in another way.
func (w *world) respell(script.Event) {
	w.unusualIf(w.isUnfinished(mainJob, secondJob, downstreamJob, compactJob), "respell")
	w.pipeline.respelled = !w.pipeline.respelled
}

func (w *world) changeArgument(script.Event) {
	w.unusualIf(!w.setup.Has("declared") || w.isUnfinished(mainJob), "argument")
	w.pipeline.tag++
	w.undos = append(w.undos, func() { w.pipeline.tag-- })
}

func (w *world) changeSelection(script.Event) {
	before := w.pipeline.selection
	w.pipeline.selection = (before + 1) % len(selections)
	w.undos = append(w.undos, func() { w.pipeline.selection = before })
}

func (w *world) rename(script.Event) {
	w.pipeline.renamed++
	w.pipeline.code++
	w.undos = append(w.undos, func() { w.pipeline.renamed-- })
}

// switchProtocol adds sink.CommitByManifest to the outputs that lack it, and removes it from the others.
func (w *world) switchProtocol(script.Event) {
	toggle := func() {
		w.pipeline.switched = !w.pipeline.switched
		w.pipeline.code++
	}
	toggle()
	w.undos = append(w.undos, toggle)
}

func (w *world) widen(script.Event) {
	w.drain()
	w.pipeline.wide = true
	w.pipeline.code++
}
