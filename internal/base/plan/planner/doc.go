// Package planner turns a job's graph into stages and tasks. It is pure: it has no files, clocks or goroutines, and never runs the job's code.
//
// Rules.Plan makes the plan of a job whose sources are listed. It cuts the graph into stages (Stages), chooses partitions and the variants of
// joins and sorts (Settle), and gives each stage a rule for its tasks and what it takes from earlier runs. Rules.Next applies the
// task rules as stages become runnable.
//
// The numbers that decide are in Rules. Plans are logged, so the planner may change freely, with one exception: the
// stages before a checkpoint are its layout, and a job computes a stored checkpoint again if that has changed. See
// old_forms.go and docs/internals/planner.md.
package planner
