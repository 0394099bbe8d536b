package api

import "fletch/internal/plan"

// Protocol is the latest version of the messages about a job that clients, masters, agents and executors exchange. Executors
// run the program of the job's submitter. The version rises when a program of the previous version would misinterpret a
// message, but not for a field that may be ignored. docs/format/executor.md describes the versions.
const Protocol = 2

// BaseProtocol is the version of jobs that use nothing newer. They run on masters and workers since version 1.1.
const BaseProtocol = 1

// ProtocolFor returns the version that masters and workers must know to run a job. env is nil if the job has none.
func ProtocolFor(g *plan.Graph, env *Environment) uint32 {
	if g.HasCalls() || g.HasConnectors() || g.OnlyNew() || g.HasLoops() || g.HasCheckpoints() || g.Checkpoints != nil || env != nil {
		return 2
	}
	return BaseProtocol
}
