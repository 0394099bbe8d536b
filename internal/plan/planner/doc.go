// Package planner turns a job's graph into stages and tasks. It is pure: it has no files, clocks or goroutines, and never runs the job's code.
//
// Rules.Plan makes the plan of a job whose sources are listed. It cuts the graph into stages (Stages), chooses partitions and the variants of
// joins and sorts (Settle), and gives each stage a rule for its tasks and what it takes from earlier runs (Describe). Rules.Next applies the
// task rules as stages become runnable.
//
// The numbers that decide are in Rules. Package current has today's, and package frozen those of version 1.8, with which masters still apply
// old logs. The two share the algorithms, so a change here must leave the results for frozen's rules as they are: see docs/format/plan.md.
package planner
