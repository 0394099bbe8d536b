package runs

import (
	"maps"
	"slices"
	"strings"

	"fletch/internal/base/files/fileref"
	"fletch/internal/base/plan"
)

// respell translates the keys of version 1.10 and earlier, which hashed a path as the command spelled it.
func (r *Run) respell(g *plan.Graph) {
	var pairs []string
	for _, n := range g.Sinks() {
		pairs = append(pairs, hash(fileref.WithoutSingleWriter(n.Sink.Path)), pathKey(n))
	}
	respelled := strings.NewReplacer(pairs...).Replace
	for i, key := range r.Sinks {
		r.Sinks[i] = respelled(key)
	}
	slices.Sort(r.Sinks)
	for i, o := range r.Outputs {
		r.Outputs[i].Key = respelled(o.Key)
	}
	for key, labels := range maps.Clone(r.Follows) {
		delete(r.Follows, key)
		r.Follows[respelled(key)] = labels
	}
}
