// Package rowhash hashes rows, for the checksums with which two executions of a job's functions are compared. Batch
// hashes Arrow columns, and Records hashes fields of Go values. Both work a column at a time. A row's hash depends only
// on its values: not on the other rows, nor on the bytes under a null. The hashes are not cryptographic.
//
// Checkpoints store sums of these hashes. After a change here, resumed jobs compute some of their checkpoints again.
package rowhash
