package api

import (
	"slices"

	"fletch/internal/plan"
)

// Protocol is the latest version of the messages about a job that clients, masters, agents and executors exchange. Executors
// run the program of the job's submitter. The version rises when a program of the previous version would misinterpret a
// message, but not for a field that may be ignored. docs/format/executor.md describes the versions.
const Protocol = RepairProtocol

// RepairProtocol is the version of jobs with --redo, --rebuild or sink.CommitByManifest. Before version 1.10, they
// would be ordinary runs, and commit by a swap.
const RepairProtocol = 4

// RunProtocol is the version of jobs whose steps only a program of version 1.9 or later performs correctly, or that use RunOn.
const RunProtocol = 3

// BaseProtocol is the version of jobs that use nothing newer. They run on masters and workers since version 1.1.
const BaseProtocol = 1

// ProtocolFor returns the version that masters and workers must know to run a job. env is nil if the job has none.
func ProtocolFor(g *plan.Graph, env *Environment) uint32 {
	byManifest := func(n *plan.Node) bool { return n.Sink.ByManifest }
	if g.Run != nil && (g.Run.Redo || g.Run.Rebuild) || slices.ContainsFunc(g.Sinks(), byManifest) {
		return RepairProtocol
	}
	// Version 1.8 keeps the position of files in one directory. This also holds for a graph that has no Run yet.
	positioned := func(n plan.Node) bool {
		return n.Connector != nil && (n.Sink != nil || n.Source != nil && n.Source.OnlyNew)
	}
	if g.TakesTurns() || g.HasTables() || g.HasNeeds() || slices.ContainsFunc(g.Sinks(), (*plan.Node).WritesTable) ||
		g.Copy() != nil || g.Run != nil && (g.Run.MaxFiles > 0 || g.Run.MaxBytes > 0) ||
		g.OnlyNew() && (len(g.Sinks()) > 1 || slices.ContainsFunc(g.Nodes, positioned)) {
		return RunProtocol
	}
	if g.HasCalls() || g.HasConnectors() || g.OnlyNew() || g.HasLoops() || g.HasCheckpoints() || g.Checkpoints != nil || env != nil {
		return 2
	}
	return BaseProtocol
}
