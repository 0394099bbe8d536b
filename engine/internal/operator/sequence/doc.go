// Package sequence treats the partitions of an exchange as one sequence of rows, to number them or to cut them into files.
//
// The tasks that write the exchange count the rows of each partition, and send these counts to a second, small exchange. Each reader has that
// as a side input, so it knows at which position its partitions begin. The masters know nothing of it.
//
// A file belongs to the run of partitions that has its first row. That run reads on into later partitions until the file ends, as the reader of
// a split finishes its last line. So the files depend only on the sequence, not on partitions, slots or memory. For files of a size, an
// earlier stage encodes the rows on trial to learn how much space they take.
package sequence
