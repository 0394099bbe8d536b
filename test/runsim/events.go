package runsim

import (
	"slices"

	"fletch/test/runsim/internal/script"
)

// verb is a kind of event.
type verb struct {
	play    func(*world, script.Event)
	applies condition
	outputs []string // the kinds of output that it may name
	options []string
	starts  bool // it starts a job, and so takes tryOptions, assertions, expectations and a fault
	// ordinary says that it never stops a job. The function that plays it names the exceptions.
	ordinary bool
}

// tryOptions are the options of all events that start a job.
var tryOptions = []string{
	"bug",       // the job's code panics
	"reject",    // the database refuses the rows
	"limit",     // --max-new-files 1
	"recompute", // --recompute
	"pod",       // no other process can see whether it has ended
	"overlap",   // the frozen processes continue, and race with it
}

var (
	assertions   = []string{"adopt", "reread"} // flags, which a script may pass only where they are true
	expectations = []string{"succeeds", "stops", "fails"}
	insertKinds  = slices.Concat(tableKinds, []string{"db"})
)

// isUnusual reports whether an option makes any event unusual.
func isUnusual(option string) bool {
	return slices.Contains([]string{"recompute", "narrow", "torn", "adopt", "reread"}, option)
}

func jobVerb(applies condition, options ...string) verb {
	return verb{play: (*world).run, starts: true, applies: applies, options: options}
}

func repairVerb(play func(*world, script.Event), options ...string) verb {
	return verb{play: play, starts: true, options: slices.Concat(options, otherJobs)}
}

func ordinary(v verb) verb {
	v.ordinary = true
	return v
}

var verbs map[string]verb

func init() { // the functions refer to the map
	verbs = map[string]verb{
		"pipeline": ordinary(verb{play: (*world).setUp, outputs: outputKinds}),

		// Jobs.
		mainJob:       ordinary(jobVerb(nil, "yesterday")),
		secondJob:     ordinary(jobVerb(readsOneInbox)), // appends files of its own to the same outputs
		siblingJob:    jobVerb(readsOneInbox),           // appends other rows of the same files
		downstreamJob: ordinary(jobVerb(keepsOldParts)), // copies what is new in the first output to the mart
		load:          jobVerb(readsOneInbox, "named"),  // the main job appends all input
		refresh:       jobVerb(mayRefresh, "named"),     // it replaces the outputs with all input
		compactJob: ordinary(verb{ // with narrow, its struct lacks a column
			play: (*world).run, starts: true, applies: keepsOldParts, outputs: directoryKinds,
			options: []string{"narrow"},
		}),
		"finish":    ordinary(verb{play: (*world).finish, options: []string{"remedy"}}),
		"thaw":      ordinary(verb{play: (*world).thaw}),
		"power-cut": ordinary(verb{play: (*world).cutPower, options: []string{"half", "all"}}),

		// Repairs.
		"redo":    ordinary(repairVerb((*world).redo, "back", "id")),
		"rebuild": repairVerb((*world).rebuild),
		"abandon": repairVerb((*world).abandon, append(outputKinds, "back", "id")...),
		"undo":    {play: func(w *world, _ script.Event) { w.undo(nil) }},

		// The input.
		"night":    ordinary(verb{play: (*world).night, options: []string{"empty"}}),
		"arrive":   ordinary(verb{play: (*world).arrive, options: []string{"empty", "late", "torn"}}),
		"upload":   ordinary(verb{play: func(w *world, _ script.Event) { w.upload() }}),
		"lookup":   ordinary(verb{play: (*world).changeLookup, applies: has("lookup")}),
		"expire":   ordinary(verb{play: (*world).expire}),
		"archive":  ordinary(verb{play: (*world).archive, applies: readsOneInbox}),
		"remount":  ordinary(verb{play: (*world).remount, applies: readsOneInbox}),
		"gzip":     {play: (*world).gzip, applies: readsOneInbox},
		"grow":     {play: (*world).grow},
		"correct":  {play: (*world).correct},
		"touch":    {play: (*world).touch},
		"withdraw": {play: (*world).withdraw, applies: lacks("upsert")},
		"rewrite":  {play: (*world).rewrite, applies: lacks("upsert")},
		"reuse":    {play: (*world).reuse, applies: both(readsNewFiles, lacks("upsert"))},
		"copy":     {play: (*world).copyFile, applies: findsCopies, options: []string{"longer"}},

		// The outputs.
		"remove":   {play: maintenance((*world).remove), outputs: outputKinds},
		"backup":   ordinary(verb{play: maintenance((*world).backUp), outputs: outputKinds}),
		"restore":  {play: maintenance((*world).restore), outputs: outputKinds},
		"relocate": {play: maintenance((*world).relocate), outputs: outputKinds, applies: lacks("stamped")},
		"rollback": {play: maintenance((*world).rollBack), outputs: tableKinds},
		"vacuum":   ordinary(verb{play: maintenance((*world).vacuum), outputs: tableKinds, options: []string{"old"}}),
		"truncate": ordinary(verb{play: maintenance((*world).truncate), outputs: insertKinds}),
		"insert":   ordinary(verb{play: maintenance((*world).insert), outputs: insertKinds}),
		"optimize": ordinary(verb{play: (*world).optimize, outputs: tableKinds}),
		"meddle":   {play: (*world).meddle, outputs: directoryKinds, applies: keepsOldParts},

		// The code and the arguments. With "stamped", another command has other outputs, and so is another run.
		"deploy":   ordinary(verb{play: (*world).deploy, options: []string{"drops-some", "drops-all"}}),
		"declare":  ordinary(verb{play: func(w *world, _ script.Event) { w.declare(nil) }}),
		"respell":  ordinary(verb{play: (*world).respell}),
		"argument": ordinary(verb{play: (*world).changeArgument, applies: lacks("stamped")}),
		"select":   {play: (*world).changeSelection, applies: lacks("stamped", "upsert")},
		"rename":   {play: (*world).rename, applies: lacks("stamped")},
		"switch":   {play: (*world).switchProtocol},
		"widen":    {play: (*world).widen, applies: appendsInPlace},
		"add-output": {
			play: (*world).addOutput, outputs: outputKinds, applies: lacks("stamped"), options: []string{"inside"},
		},
		"drop-output":    {play: (*world).dropOutput, outputs: outputKinds, applies: lacks("stamped")},
		"restart-output": {play: (*world).restartOutput, applies: lacks("stamped")},
	}
}
