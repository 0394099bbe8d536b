// Package plan describes a job without its code: the graph that its program builds, the stages and tasks that package planner makes of it,
// and what attempts report. It only has data, and what follows from that data in every build. Decisions belong in the planner.
//
// Package fletch/engine/plan has aliases of the few types that a user's format needs. What masters store of a plan:
// docs/format/plan.md.
package plan
