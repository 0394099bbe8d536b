// Package planner turns a job's graph into stages and tasks. It is pure: it has no files, clocks or goroutines, and never runs the job's code.
//
// Rules.Plan makes the plan of a job whose sources are listed. It cuts the graph into stages (Stages), chooses partitions and the variants of
// joins and sorts (Settle), and gives each stage a rule for its tasks and what it takes from earlier runs (Describe). Rules.Next applies the
// task rules as stages become runnable.
//
// The numbers that decide are in Rules. docs/internals/planner.md says how to change them.
package planner
