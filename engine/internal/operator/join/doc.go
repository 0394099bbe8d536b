// Package join joins two inputs by key. An Operator makes a table of one input, and streams the other one past it. It has three methods that
// run:
//
//   - Scatter writes one input to its exchange. It may drop the records whose keys are not in the other input (scatter.go, filter.go).
//   - Run joins one partition of both inputs. If neither fits in memory, it spills both in buckets (spill.go, split.go).
//   - Probe is a lookup, also called a broadcast join: all attempts in a process share one table of a whole input (lookup.go).
//
// The joins of package multijoin also filter an input by the keys of inputs of other joins (transfer.go).
//
// In a loop, a process keeps the tables of a constant input from round to round (loop.go, kept_tables.go).
//
// The planner decides which of them a job uses. This package decides only which input a task holds, and whether it spills.
package join
