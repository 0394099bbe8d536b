// Package plan describes a job without its code: the graph that its program builds, the stages and tasks that package planner makes of it,
// and what attempts report. It only has data, and what follows from that data in every build. Decisions belong in the planner.
//
// Package fletch/engine/plan gives jobs the released types by aliases, so their fields and methods must stay compatible. What masters
// store of a plan: docs/format/plan.md.
package plan
