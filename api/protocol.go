package api

// Protocol is the version of the messages about a job that clients, masters, agents and executors exchange. Executors
// run the program of the job's submitter. The version rises when a program of the previous version would misinterpret a
// message, but not for a field that may be ignored. docs/format/executor.md describes the version.
const Protocol = 1
