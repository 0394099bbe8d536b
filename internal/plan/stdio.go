package plan

import "slices"

// Stdio is the name of standard input as a pattern of a source, and of standard output as the path of a sink. Only a job that runs in one
// process has them.
const Stdio = "-"

// ReadsStdin reports whether the node is a source that reads standard input.
func (n *Node) ReadsStdin() bool { return n.Source != nil && slices.Contains(n.Source.Patterns, Stdio) }

// WritesStdout reports whether the node is a sink that writes to standard output.
func (n *Node) WritesStdout() bool { return n.WritesFiles() && n.Sink.Path == Stdio }
