// Package spill manages what operators cannot keep in memory. Runs writes sorted runs of records and merges them, in several passes if the
// task has too little memory to read all at once. List does the same for batches that are never decoded. Buckets divides batches by row before
// they are written.
//
// The operator decides when to spill, and exec.Spill stores the batches. This package knows no files.
package spill
