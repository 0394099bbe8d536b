package runs

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"fletch/internal/base/files/fileref"
	"fletch/internal/base/files/ledger"
	"fletch/internal/base/plan"
)

// Key identifies a sink in all tries, however they spell its path: its destination, and its place among the sinks with
// that destination.
func Key(g *plan.Graph, sink *plan.Node) string {
	key := destinationKey(sink)
	sharing := slices.DeleteFunc(g.Sinks(), func(n *plan.Node) bool { return destinationKey(n) != key })
	place := slices.IndexFunc(sharing, func(n *plan.Node) bool { return n.ID == sink.ID })
	return fmt.Sprintf("%s%d/%d", key, place+1, len(sharing))
}

func destinationKey(sink *plan.Node) string {
	return fmt.Sprintf("%s.%x.", pathKey(sink), sink.Destination().Address)
}

func pathKey(sink *plan.Node) string {
	if local, isFileURL := fileref.LocalPath(sink.Sink.Path); isFileURL {
		return hashPath(local)
	}
	return hashPath(sink.Sink.Path)
}

func hashPath(name string) string { return hash(fileref.WithoutSingleWriter(cleaned(name))) }

// cleaned returns the same for the spellings of an absolute path or a URL.
func cleaned(name string) string {
	dir, options := plan.SplitOptions(name)
	if path.IsAbs(dir) {
		dir = path.Clean(dir)
	}
	return strings.TrimRight(dir, "/") + options
}

// OutputKey returns what ledger.Run.Outputs has for a sink. Unlike Key, it tells a file: URL from its path.
func OutputKey(g *plan.Graph, sink *plan.Node) string {
	return ledger.OutputKey(hashPath(sink.Sink.Path) + strings.TrimPrefix(Key(g, sink), pathKey(sink)))
}

// HasDestination reports whether the output is where a sink writes, whatever its place among the sinks there is.
func (o Output) HasDestination(sink *plan.Node) bool {
	return strings.HasPrefix(o.Key, destinationKey(sink))
}

// HasPath reports whether it has the path or name of a sink, whatever its address is.
func (o Output) HasPath(sink *plan.Node) bool { return strings.HasPrefix(o.Key, pathKey(sink)) }

// SinkIn returns the sink of a job that writes the output, perhaps at a new address, or nil.
func (o Output) SinkIn(g *plan.Graph) *plan.Node {
	if n := Sinks(g)[o.Key]; n != nil {
		return n
	}
	moved := slices.DeleteFunc(g.Sinks(), func(n *plan.Node) bool { return !o.HasPath(n) })
	if len(moved) != 1 {
		return nil
	}
	return moved[0]
}

// Sinks returns a job's sinks that outlive it, by key.
func Sinks(g *plan.Graph) map[string]*plan.Node {
	sinks := map[string]*plan.Node{}
	for _, n := range g.Sinks() {
		if n.Lasts() {
			sinks[Key(g, n)] = n
		}
	}
	return sinks
}

// SinkKeys returns their keys in order.
func SinkKeys(g *plan.Graph) []string { return slices.Sorted(maps.Keys(Sinks(g))) }
