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
	routine = []string{"arrive", "expire", "deploy", "optimize", secondJob, downstreamJob, compactJob}
	// upheavals are the changes that make earlier runs hard to account for.
	upheavals = []string{
		"grow", "correct", "rewrite", "archive", "gzip", "remount", "remove", "restore", "rollback", "vacuum",
		"truncate", "meddle", "argument", "widen", "add-output", "drop-output", "switch", siblingJob,
	}
)

var weightedOutputs = []string{
	"dir", "dir", "dir", "manifest", "store", "store", "db", "db", "table", "table", "disk-table",
}

const minEvents, maxEvents = 24, 40

type generator struct {
	*rand.Rand
	script script.Script

	// What this history draws from:
	verbs, options []string
	faults         []sched.Kind
	advice         string
	atCommits      bool // all faults hit just before or after a commit
}

// generate returns the history of a seed.
func generate(seed uint64) script.Script {
	g := &generator{Rand: rand.New(rand.NewPCG(seed, 0))}
	g.pipeline()
	g.draw()
	for length := minEvents + g.IntN(maxEvents-minEvents); len(g.script) < length; {
		if g.oneIn(3) {
			g.race()
		}
		g.night()
	}
	return g.script
}

// draw chooses what the history draws from.
func (g *generator) draw() {
	g.verbs = slices.Concat(some(g, g.applicable(routine), g.IntN(4)), some(g, g.applicable(upheavals), g.IntN(3)))
	g.options = some(g, append(tryOptions, "yesterday", "narrow"), g.IntN(5))
	g.faults = append(some(g, sched.Kinds, 1+g.IntN(3)), pick(g, sched.Kill, sched.Freeze))
	g.advice, g.atCommits = pick(g, remedyNames()...), g.oneIn(4)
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

func (g *generator) pipeline(given ...string) {
	setup := append(script.Event{"pipeline"}, given...)
	for _, t := range traits {
		if t.oneIn > 0 && t.applies.holds(setup) && g.oneIn(t.oneIn) {
			setup = append(setup, t.name)
		}
	}
	for range pick(g, 1, 1, 2, 2, 2, 3) {
		setup = append(setup, pick(g, weightedOutputs...))
	}
	g.add(setup...)
}

func (g *generator) applicable(names []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		v := verbs[name]
		return !v.applies.holds(g.script[0]) || v.outputs != nil && !has(v.outputs...)(g.script[0])
	})
}

// night adds some tries of the main job, with other events between them.
func (g *generator) night() {
	for left := g.IntN(3); left >= 0; left-- {
		g.event(mainJob, left > 0 || g.oneIn(2)) // after a success, the other tries would have nothing to do
		for len(g.verbs) > 0 && g.oneIn(2) {
			g.event(pick(g, g.verbs...), g.oneIn(2))
		}
	}
	if g.oneIn(2) {
		g.add("finish", "advice="+g.advice)
	}
	if g.oneIn(2) {
		g.add("thaw")
	}
	g.add("night")
}

// listingCalls is about how many calls a job makes before it holds a lease.
const listingCalls = 50

// race stops a job, often in its listing or just before a commit, and lets it continue after one other event.
func (g *generator) race() {
	names := append([]string{mainJob}, g.verbs...)
	first, second := pick(g, names...), pick(g, names...)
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

// target returns an event with nothing but its output.
func (g *generator) target(name string) script.Event {
	if verbs[name].repairs {
		return g.repairTarget(name)
	}
	if name == "restore" && g.oneIn(2) {
		name = "backup"
	}
	kinds := slices.Clone(verbs[name].outputs)
	if kinds == nil {
		return script.Event{name}
	}
	if name != "add-output" {
		kinds = slices.DeleteFunc(kinds, func(kind string) bool { return !g.script[0].Has(kind) })
	}
	return script.Event{name, pick(g, kinds...)}
}

func (g *generator) event(name string, faulty bool) {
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
