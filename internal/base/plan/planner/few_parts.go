package planner

import (
	"path"
	"slices"

	"fletch/internal/base/plan"
)

// FewParts are the rules that spare a small result many small files. A task writes whole files, so they also limit
// the tasks of the last stage. The size of a result is not known before it is written, so they go by its sources.
type FewParts struct {
	// Count replaces Scale.Parts.Count if the sources have at most Bytes.
	Count int
	Bytes int64
	// Compression is how many times as large the sources may be if the result is compressed.
	Compression int64
}

// partGrain returns the division of a root whose slices or runs show in an output. The stages are those that share
// this division, and w is their work.
func (sc *scaler) partGrain(stages []*plan.Stage, w work) plan.Grain {
	grain, few := sc.rules.Scale.Parts, sc.rules.Scale.Few
	sinks := sc.sinksOfParts(stages)
	if few.Count == 0 || len(sinks) == 0 || slices.ContainsFunc(stages, sc.needsAllParts) {
		return grain
	}
	root := &sc.Graph.Nodes[stages[0].Root]
	bytes := sc.upstream[root.ID]
	if root.Kind == plan.Source {
		_, bytes, _ = measure(&sc.Facts, root) //nolint:errcheck // upstreamBytes has reported it
	}
	if !slices.ContainsFunc(sinks, uncompressed) {
		few.Bytes *= few.Compression
	}
	switch {
	case bytes <= few.Bytes:
		grain.Count = min(grain.Count, few.Count)
		grain.MaxBytes = max(grain.MaxBytes, few.Bytes/int64(few.Count))
	case root.Exchange != nil && root.Exchange.Combine && !w.calls:
		// An aggregation is often small, but the work of merging its accumulators grows with the sources.
		grain.Count = min(grain.Count, max(few.Count, int(bytes/sc.rules.Scale.Few.Bytes)))
	}
	return grain
}

// sinksOfParts returns the sinks to which stages write one file for each slice or run.
func (sc *scaler) sinksOfParts(stages []*plan.Stage) (sinks []*plan.Location) {
	for _, s := range stages {
		for _, out := range s.Outputs {
			if n := &sc.Graph.Nodes[out]; n.WritesFiles() && !n.WritesTable() && !n.Sink.Lists() {
				sinks = append(sinks, n.Sink)
			}
		}
	}
	return sinks
}

func uncompressed(sink *plan.Location) bool {
	return !slices.Contains([]string{".parquet", ".gz", ".zst"}, path.Ext(sink.Suffix))
}

// needsAllParts reports whether a stage is exempt from FewParts. It is if it is likely to be slow, or if the layout
// of stored pieces depends on its division.
func (sc *scaler) needsAllParts(s *plan.Stage) bool {
	return s.Seals || slices.ContainsFunc(s.Nodes[1:], func(id int) bool {
		return sc.beforePieces[id] || isSlow(&sc.Graph.Nodes[id])
	})
}

// isSlow reports whether an operator is of a kind that runs other programs or models.
func isSlow(n *plan.Node) bool {
	return n.Kind == plan.Narrow && (n.Order == plan.Varies || n.Role == plan.RoleBatches)
}
