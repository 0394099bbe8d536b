// Package sorting has the operators that order records. Sort sorts one partition, and spills sorted runs if it does not fit. WriteSample,
// Bounds and Exchange divide a dataset into partitions that are ranges of keys. WriteTop and PullTop find the first n records.
// GroupByDirectory orders the rows of a partitioned write.
//
// Sorts are stable, so the amount of memory does not change their results. Keys are bytes (exec.SortKey), and package mergesort has the
// algorithms that compare them.
package sorting
