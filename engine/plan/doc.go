// Package plan turns a job's graph into stages and tasks. It is pure: it takes a graph and facts and returns stages and tasks, without
// files, clocks or goroutines. A master can therefore plan a job without loading its code.
package plan
