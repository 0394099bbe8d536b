package engine

import (
	"os"
	"slices"

	"fletch/internal/base/plan"
)

// AllowRereading declares that each run may read the sources of a dataset again, as with a lookup table. Without it, a
// named run stops before it appends rows from input that an earlier run has read. A job that reads with OnlyNewFiles or
// OnlyNewRows does not need it for its other sources. For a [Lookup], pass the dataset that NewLookup gets.
func AllowRereading[T any](in Dataset[T]) {
	for _, source := range in.d.sources() {
		source.Rereads = true
	}
}

// AllowEqualFiles declares that each file of a dataset's sources is a delivery of its own, even if it begins with the
// content of another one. Without it, such a file stops a run, because its rows may be there already.
func AllowEqualFiles[T any](in Dataset[T]) {
	for _, source := range in.d.sources() {
		source.EqualFiles = true
	}
}

// IgnoreFlags declares that some flags of the job select no rows, so that their values may change from run to run. The
// names have no dashes, and the empty one stands for the arguments without a flag. Without it, a run stops before it
// skips input that was consumed under other arguments.
//
// If the job does not use local.Parse, give the last flag as --name=value. Otherwise its value can't be told from an
// argument without a flag, and counts as one.
//
// If the value of an ignored flag goes into rows, a redo or rebuild uses today's value.
//
// These changes need no declaration:
//   - the order and spelling of flags, and the spelling of a path;
//   - a password in a URL, a connection string or a flag of that name;
//   - another path of an output or of the only incremental input, but not of a lookup table;
//   - an argument such as delta:PATH that comes or goes with its output. With local.Parse, so may a flag that only
//     names such a path.
func (j *Job) IgnoreFlags(names ...string) { j.ignoredFlags = append(j.ignoredFlags, names...) }

// graphWithFlags returns the graph of a valid job with its Flags, which depend on the working directory.
func (j *Job) graphWithFlags() *plan.Graph {
	g := j.graph()
	dir, _ := os.Getwd() //nolint:errcheck // without it, a relative name only differs from its absolute spelling
	g.Flags = j.line.Flags(g, j.ignoredFlags, dir)
	return g
}

// sources returns the sources that a dataset is computed from, other than through a Lookup.
func (d dataset) sources() (sources []*plan.Input) {
	if d.job == nil || len(d.job.errs) > 0 { // an operator with a mistake may have an input of another job
		return nil
	}
	g := d.job.graph()
	isLookup := func(side int) bool { return d.job.ops[side].IsLookup }
	for i := range g.Nodes { // an operator may not read these at all, and a declaration must not reach unrelated sources
		g.Nodes[i].Sides = slices.DeleteFunc(slices.Clone(g.Nodes[i].Sides), isLookup)
	}
	for _, id := range g.Ancestors(d.node) {
		if source := g.Nodes[id].Source; source != nil {
			sources = append(sources, source)
		}
	}
	return sources
}
