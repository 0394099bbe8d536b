// Package gocode has the records and functions of the jobs whose work is Go code. Fletch runs them in jobs/gocode, and
// a plain Go program in cmd/plain. Package inputs makes their data.
//
// They are written as a user would write them, and are not to be tuned.
package gocode
