package runsim

import "fletch/test/runsim/internal/script"

// verb is a kind of event. docs/internals/run-simulator.md describes each.
type verb struct {
	play    func(*world, script.Event)
	applies condition
	outputs []string // the kinds of output that it may name
	options []string
	starts  bool // it starts a job, and so takes tryOptions and a fault
	repairs bool // it also takes one of otherJobs, but not "recompute"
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

func repairVerb(play func(*world, script.Event), options ...string) verb {
	return verb{play: play, starts: true, repairs: true, applies: isRepaired, options: options}
}

var verbs = map[string]verb{
	"pipeline": {play: (*world).setUp, outputs: outputKinds},

	// Jobs.
	mainJob:       {play: (*world).run, starts: true, options: []string{"yesterday"}},
	secondJob:     {play: (*world).run, starts: true, applies: readsOneInbox},
	siblingJob:    {play: (*world).run, starts: true, applies: readsOneInbox},
	downstreamJob: {play: (*world).run, starts: true, applies: appendsInPlace},
	compactJob: {
		play: (*world).run, starts: true, applies: appendsInPlace, outputs: directoryKinds, options: []string{"narrow"},
	},
	"finish":    {play: (*world).finish, options: []string{"advice"}},
	"thaw":      {play: (*world).thaw},
	"power-cut": {play: (*world).cutPower, options: []string{"half", "all"}},

	// Repairs.
	"redo":    repairVerb((*world).redo, "back"),
	"rebuild": repairVerb((*world).rebuild),
	"abandon": repairVerb((*world).abandon, append(outputKinds, "back")...),

	// The input.
	"night":   {play: (*world).night},
	"arrive":  {play: (*world).arrive},
	"grow":    {play: (*world).grow},
	"correct": {play: (*world).correct},
	"rewrite": {play: (*world).rewrite},
	"expire":  {play: (*world).expire, applies: lacks("daily", "dated")},
	"archive": {play: (*world).archive, applies: readsOneInbox},
	"gzip":    {play: (*world).gzip, applies: readsOneInbox},
	"remount": {play: (*world).remount, applies: readsOneInbox},

	// The outputs.
	"remove":   {play: maintenance((*world).remove), outputs: outputKinds},
	"backup":   {play: maintenance((*world).backUp), outputs: outputKinds},
	"restore":  {play: maintenance((*world).restore), outputs: outputKinds},
	"rollback": {play: maintenance((*world).rollBack), outputs: tableKinds},
	"vacuum":   {play: maintenance((*world).vacuum), outputs: tableKinds},
	"truncate": {play: maintenance((*world).truncate), outputs: append(tableKinds, "db"), applies: lacks("replace")},
	"optimize": {play: (*world).optimize, outputs: tableKinds},
	"meddle":   {play: (*world).meddle, outputs: directoryKinds, applies: appendsInPlace},

	// The code and the arguments. With "stamped", another command has other outputs, and so is another run.
	"deploy":      {play: (*world).deploy},
	"switch":      {play: (*world).switchProtocol},
	"argument":    {play: (*world).changeArgument, applies: lacks("stamped")},
	"widen":       {play: (*world).widen, applies: appendsInPlace},
	"add-output":  {play: (*world).addOutput, outputs: outputKinds, applies: lacks("stamped")},
	"drop-output": {play: (*world).dropOutput, outputs: outputKinds, applies: lacks("stamped")},
}
