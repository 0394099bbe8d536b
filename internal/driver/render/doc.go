// Package render shows the values of package report: Progress while a job runs, Summary and JSON at its end, and the
// tables of its runs. The owner of the job calls Update with a snapshot several times a second. The package starts no
// goroutine and reads no clock.
//
// On a terminal, Progress redraws a line for each stage in place; elsewhere it prints plain lines. Sizes are decimal: 1
// MB is 10^6 bytes.
package render
