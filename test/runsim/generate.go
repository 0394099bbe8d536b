package runsim

import (
	"fmt"
	"math/rand/v2"
	"slices"

	"fletch/test/runsim/internal/sched"
	"fletch/test/runsim/internal/script"
)

// A history with all kinds of events would soon stop at the first of them, and never get deep into any. So each one
// draws a few kinds and repeats them (swarm testing: Groce et al., ISSTA 2012).
var (
	// routine is what happens to any pipeline.
	routine = []string{
		"arrive", "expire", "archive", "remount", "lookup", "deploy", "respell", "argument", "optimize", "vacuum",
		"truncate", "insert", secondJob, downstreamJob, compactJob,
	}
	// upheavals are the changes that make earlier runs hard to account for.
	upheavals = []string{
		"grow", "correct", "touch", "withdraw", "rewrite", "reuse", "copy", "gzip", "remove", "restore", "relocate",
		"rollback", "meddle", "select", "rename", "widen", "switch", "add-output", "drop-output", siblingJob,
		load, refresh,
	}
	repairEvents = []string{"rebuild", "abandon", "deploy", "correct", downstreamJob}
)

// weightedOutputs favours those that need few calls.
var weightedOutputs = []string{
	"dir", "dir", "dir", "manifest", "store", "store", "store", "db", "db", "db",
	"table", "table", "table", "disk-table",
}

// Most failures shrink to a few events, so many short histories find more than a few long ones.
const minEvents, maxEvents = 8, 18

type generator struct {
	*rand.Rand
	script script.Script

	ordinary, repairs bool
	// What this history draws from:
	verbs, options []string
	upheavals      []string // among the verbs
	faults         []sched.Kind
	remedy         string
	atCommits      bool // all faults hit just before or after a commit
}

// generate returns the history of a seed. A third have only ordinary events, and half have repairs.
func generate(seed uint64) script.Script {
	g := &generator{Rand: rand.New(rand.NewPCG(seed, 0))}
	g.ordinary, g.repairs = g.oneIn(3), g.oneIn(2)
	g.pipeline()
	g.draw()
	steps := []func(){g.night, g.night, g.night, g.race}
	if has("replace", "upsert")(g.script[0]) {
		steps = append(steps, g.retryLate)
	}
	if !g.ordinary {
		steps = append(steps, g.upheave, g.upheave, g.upheaveInCommit)
	}
	if g.repairs {
		steps = append(steps, g.fix, g.fix)
	}
	if g.repairs && !g.ordinary {
		steps = append(steps, g.giveUp)
	}
	if g.repairs || !g.oneIn(3) {
		g.add(mainJob)
		g.add("night")
	}
	length := minEvents + g.IntN(maxEvents-minEvents)
	if g.oneIn(20) {
		length *= 3
	}
	for len(g.script) < length {
		pick(g, steps...)()
	}
	return g.script
}

// draw chooses what the history draws from.
func (g *generator) draw() {
	setup := g.script[0]
	usual := g.applicable(routine)
	options := slices.Concat(tryOptions, []string{"yesterday"})
	if g.ordinary {
		usual = slices.DeleteFunc(usual, func(name string) bool {
			movesInStore := setup.Has("remote-input") && (name == "archive" || name == "remount")
			hindersRedo := g.repairs && slices.Contains(obstaclesToRedos, name)
			readsReplaced := name == downstreamJob && setup.Has("replace")
			return movesInStore || hindersRedo || readsReplaced || name == "argument" && !setup.Has("declared")
		})
		options = slices.DeleteFunc(options, isUnusual)
	}
	g.verbs = some(g, usual, g.IntN(4))
	if g.ordinary && slices.Contains(g.verbs, downstreamJob) {
		g.verbs = slices.DeleteFunc(g.verbs, script.Event(obstaclesToReaders).Has)
	}
	if !g.ordinary {
		g.upheavals = some(g, g.applicable(upheavals), 1+g.IntN(3))
		g.verbs = append(g.verbs, g.upheavals...)
	}
	if !g.ordinary && slices.Contains(g.verbs, compactJob) {
		g.verbs = append(g.verbs, downstreamJob, compactJob)
	}
	if g.repairs {
		g.verbs = append(g.verbs, "redo")
	}
	if g.repairs && !g.ordinary {
		g.verbs = append(g.verbs, some(g, g.applicable(repairEvents), g.IntN(3))...)
	}
	g.options = some(g, options, g.IntN(4))
	g.faults = append(some(g, sched.Kinds, 1+g.IntN(3)), pick(g, sched.Kill, sched.Freeze))
	g.remedy, g.atCommits = pick(g, remedyNames...), g.oneIn(3)
}

func pick[T any](g *generator, items ...T) T { return items[g.IntN(len(items))] }

// some returns up to n different items.
func some[T any](g *generator, items []T, n int) (chosen []T) {
	for _, i := range g.Perm(len(items))[:min(n, len(items))] {
		chosen = append(chosen, items[i])
	}
	return chosen
}

func (g *generator) oneIn(n int) bool { return g.IntN(n) == 0 }

func (g *generator) add(words ...string) { g.script = append(g.script, words) }

func (g *generator) pipeline() {
	setup := script.Event{"pipeline"}
	for _, t := range traits {
		if t.applies.holds(setup) && g.oneIn(t.oneIn) {
			setup = append(setup, t.name)
		}
	}
	if g.ordinary && (mayStop(setup) || appendsBlindly(setup) || g.repairs && !suitsRedos(setup)) {
		g.pipeline()
		return
	}
	for range pick(g, 1, 1, 1, 2, 2, 2, 2, 3) {
		setup = append(setup, g.kind(setup))
	}
	g.add(setup...)
}

func (g *generator) kind(setup script.Event) string {
	if setup.Has("upsert") {
		return "db"
	}
	return pick(g, weightedOutputs...)
}

func (g *generator) applicable(names []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		v := verbs[name]
		return !v.applies.holds(g.script[0]) || v.outputs != nil && !has(v.outputs...)(g.script[0])
	})
}

// night adds some tries of the main job, with other events between them.
func (g *generator) night() {
	for left := g.IntN(2); left >= 0; left-- {
		g.maybe()
		g.event(mainJob, left > 0 || g.oneIn(2)) // after a success, the other tries would have nothing to do
		g.maybe()
	}
	if g.oneIn(2) {
		g.add("finish", "remedy="+g.remedy)
	}
	if g.oneIn(3) {
		g.add("thaw")
	}
	g.add(g.variant("night")...)
}

// retryLate repeats a failed run after the next one.
func (g *generator) retryLate() {
	g.add(mainJob, pick(g, "bug", g.fault(pick(g, g.faults...), false)))
	g.add("night")
	if isByHand := !g.ordinary && replacesByName(g.script[0]) && g.oneIn(3); isByHand {
		g.add(refresh)
	} else {
		g.event(mainJob, g.oneIn(4))
	}
	g.add(mainJob, "yesterday")
	g.add("night")
}

// upheave lets a run meet an upheaval.
func (g *generator) upheave() {
	g.event(pick(g, g.upheavals...), g.oneIn(4))
	g.event(mainJob, g.oneIn(4))
	g.add("finish", "remedy="+g.remedy)
	g.add("night")
}

// upheaveInCommit does so between the commits of a run. The loss of an output makes the run compute again.
func (g *generator) upheaveInCommit() {
	g.add(mainJob, g.fault(sched.Kill, true))
	if g.oneIn(2) {
		g.add(g.target("remove")...)
	}
	if g.oneIn(3) {
		g.add("arrive")
	}
	g.upheave()
}

// maybe adds any events, or none.
func (g *generator) maybe() {
	for len(g.verbs) > 0 && g.oneIn(2) {
		g.event(pick(g, g.verbs...), g.oneIn(3))
	}
}

// fix deploys new code, and tries a redo, often twice.
func (g *generator) fix() {
	g.add(g.variant("deploy")...)
	if g.ordinary {
		g.add("finish")
	}
	redo := g.target("redo")
	if !g.oneIn(3) {
		g.add(append(slices.Clip(redo), g.fault(pick(g, g.faults...), g.oneIn(2)))...)
		g.maybe()
	}
	if g.oneIn(3) {
		g.add("deploy")
	}
	g.add(redo...)
}

// giveUp interrupts the commit of a run or a repair, and abandons it.
func (g *generator) giveUp() {
	name := pick(g, g.verbs...)
	if !verbs[name].starts || name == "abandon" || g.oneIn(2) {
		name = mainJob
	}
	g.add(append(g.target(name), g.fault(pick(g, sched.Kill, pick(g, g.faults...)), !g.oneIn(4)))...)
	g.maybe()
	g.event("abandon", g.oneIn(3))
	g.add("night")
}

// listingCalls is about how many calls a job makes before it holds a lease.
const listingCalls = 50

// race stops a job, often in its listing or just before a commit, and lets it continue after one other event.
func (g *generator) race() {
	names := append([]string{mainJob}, g.verbs...)
	first, second := pick(g, names...), pick(g, names...)
	if g.ordinary && (g.needsQuiet(first) || g.needsQuiet(second)) {
		first, second = mainJob, mainJob
	}
	if !verbs[first].starts {
		first, second = mainJob, first
	}
	fault := g.faultFor(first, pick(g, sched.Freeze, sched.Freeze, sched.Stall), g.oneIn(2))
	if g.oneIn(3) {
		fault = fmt.Sprint("freeze=0+", g.IntN(listingCalls))
	}
	g.add(append(g.target(first), fault)...)
	if g.oneIn(3) {
		g.add("night")
	}
	second = pick(g, second, second, first)
	if verbs[second].starts && g.oneIn(3) {
		g.add(append(g.target(second), "overlap")...)
	} else {
		g.add(g.target(second)...)
	}
	g.add("thaw")
	g.add("night")
}

var changesArguments = []string{"argument", "respell", "remount"}

// needsQuiet reports whether an event is ordinary only if all jobs have caught up.
func (g *generator) needsQuiet(name string) bool {
	return name == "vacuum" || slices.Contains(changesArguments, name) ||
		name == compactJob && slices.Contains(g.verbs, downstreamJob)
}

// variants are the options that the generator gives to a third of the events with some verbs.
var variants = map[string][]string{
	"night": {"empty"}, "arrive": {"empty", "late", "late", "torn"}, "copy": {"longer"}, "vacuum": {"old"},
	"deploy": {"drops-some", "drops-all"}, load: {"named"}, refresh: {"named"}, "add-output": {"inside"},
	compactJob: {"narrow"}, "redo": {"adopt"}, rebuild: {"adopt"},
}

func (g *generator) variant(name string) script.Event {
	if variants[name] == nil || !g.oneIn(3) || name == "night" && g.oneIn(2) {
		return script.Event{name}
	}
	option := pick(g, variants[name]...)
	if g.ordinary && (isUnusual(option) || option == "old" && slices.Contains(g.verbs, downstreamJob)) {
		return script.Event{name}
	}
	return script.Event{name, option}
}

// target returns an event with nothing but what it is about.
func (g *generator) target(name string) script.Event {
	if name == "restore" && g.oneIn(2) {
		name = "backup"
	} else if name == "drop-output" && g.oneIn(2) {
		name = "restart-output"
	}
	e, v := g.variant(name), verbs[name]
	if job := pick(g, otherJobs...); slices.Contains(v.options, job) && slices.Contains(g.verbs, job) {
		e = append(e, job)
	}
	if slices.Contains(v.options, "back") && g.oneIn(2) && (!g.ordinary || !g.script[0].Has("replace")) {
		e = append(e, fmt.Sprint("back=", 1+g.IntN(3)))
	}
	switch kind := g.kind(g.script[0]); {
	case name == "add-output", name == "abandon" && g.script[0].Has(kind):
		return append(e, kind)
	case v.outputs == nil:
		return e
	}
	kinds := slices.DeleteFunc(slices.Clone(v.outputs), func(kind string) bool { return !g.script[0].Has(kind) })
	return append(e, pick(g, kinds...))
}

func (g *generator) event(name string, faulty bool) {
	if g.ordinary && g.needsQuiet(name) {
		g.add("thaw")
		g.add("finish")
		if name == compactJob {
			g.add(downstreamJob)
		} else if slices.Contains(changesArguments, name) {
			g.add("night")
		}
	}
	v, e := verbs[name], g.target(name)
	for _, option := range g.options {
		if slices.Contains(v.allOptions(), option) && g.oneIn(3) {
			e = append(e, option)
		}
	}
	if v.starts && faulty {
		e = append(e, g.faultFor(name, pick(g, g.faults...), g.atCommits))
	}
	if g.add(e...); v.starts && g.oneIn(6) {
		g.add(pick(g, []string{"power-cut"}, []string{"power-cut", "half"}, []string{"power-cut", "all"})...)
	}
}

// callsPerOutput is about how many calls a job makes for each kind of output, and for its record there.
var callsPerOutput = map[string]int{
	"dir": 200, "manifest": 600, "store": 60, "table": 80, "disk-table": 400, "db": 30,
}

// faultFor is fault for any verb. An abandonment commits nothing, and makes fewer calls.
func (g *generator) faultFor(name string, kind sched.Kind, atCommit bool) string {
	if name == "abandon" {
		return fmt.Sprintf("%s=0+%d", kind, g.IntN(listingCalls<<g.IntN(3)))
	}
	return g.fault(kind, atCommit)
}

// fault aims at any call of a job, or at those at and after a commit.
func (g *generator) fault(kind sched.Kind, atCommit bool) string {
	outputs, calls := 0, 0
	for _, word := range g.script[0] {
		if n, isOutput := callsPerOutput[word]; isOutput {
			outputs, calls = outputs+1, calls+n
		}
	}
	commit, offset := 0, g.IntN(calls)
	if atCommit {
		commit, offset = 1+g.IntN(outputs), pick(g, 0, 0, 1)
	} else if g.oneIn(3) {
		commit, offset = 1+g.IntN(outputs), g.IntN(1<<g.IntN(7))
	}
	return fmt.Sprintf("%s=%d+%d", kind, commit, offset)
}
