// Package group calls a function with each key of a partition and its values, from one input or from two. An Operator collects the batches of
// each input with a table of their keys, and spills sorted runs if they do not fit. The function ranges over Values, which come from memory or
// from a merge of the runs.
//
// This is the reading side of an exchange; keyed.Scatter writes it. Values that can be folded before the shuffle belong in package aggregate.
package group
