package runsim

import (
	"fmt"
	"math/rand/v2"
	"slices"

	"fletch/test/runsim/internal/sched"
	"fletch/test/runsim/internal/script"
)

// generateRepairs returns the history of a seed in which the user also redoes, rebuilds and abandons.
func generateRepairs(seed uint64) script.Script {
	g := &generator{Rand: rand.New(rand.NewPCG(seed, 1))}
	g.pipeline("repairs")
	g.draw()
	g.verbs = slices.Concat(g.verbs, []string{"redo"}, some(g, g.applicable(repairEvents), g.IntN(4)))
	g.add(mainJob)
	for length := minEvents + g.IntN(maxEvents-minEvents); len(g.script) < length; {
		pick(g, g.night, g.night, g.race, g.fix, g.giveUp)()
	}
	return g.script
}

var repairEvents = []string{"rebuild", "abandon", "deploy", "correct", downstreamJob}

// fix deploys new code, and tries a redo, often twice.
func (g *generator) fix() {
	g.add("deploy")
	redo := g.target("redo")
	if !g.oneIn(3) {
		g.add(append(slices.Clip(redo), g.fault(pick(g, g.faults...), g.oneIn(2)))...)
		g.maybe()
	}
	g.add(redo...)
	g.maybe()
}

// giveUp interrupts the commit of a run or a repair, and abandons it.
func (g *generator) giveUp() {
	g.add("night")
	name := pick(g, g.verbs...)
	if !verbs[name].starts || name == "abandon" || g.oneIn(2) {
		name = mainJob
	}
	g.add(append(g.target(name), g.fault(pick(g, sched.Kill, pick(g, g.faults...)), !g.oneIn(4)))...)
	g.maybe()
	g.event("abandon", g.oneIn(3))
	g.maybe()
}

// maybe adds any event, or none.
func (g *generator) maybe() {
	if g.oneIn(2) {
		g.event(pick(g, g.verbs...), g.oneIn(3))
	}
}

// repairTarget returns a repair with nothing but its job, its run, and its unreachable output.
func (g *generator) repairTarget(name string) script.Event {
	e := script.Event{name}
	if job := pick(g, otherJobs...); slices.Contains(g.verbs, job) {
		e = append(e, job)
	}
	if name != "rebuild" && g.oneIn(2) {
		e = append(e, fmt.Sprint("back=", 1+g.IntN(4)))
	}
	if kind := pick(g, outputKinds...); name == "abandon" && g.script[0].Has(kind) {
		e = append(e, kind)
	}
	return e
}
