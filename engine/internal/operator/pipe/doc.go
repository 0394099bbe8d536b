// Package pipe passes the records of a run through another program, as lines on its standard input and output. Stream starts the program at
// the first record, and kills its process group when the run ends. The program's standard error goes to the task's log.
//
// The task moves all bytes itself, and parks while there are none. The package does not parse the lines, and does not install or ship the
// program.
package pipe
