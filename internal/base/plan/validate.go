package plan

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
)

// MaxPartitions caps the partitions of one exchange.
const MaxPartitions = 65_536

// The limits of a graph. They keep a hostile or runaway job from filling a master's memory. Real jobs stay far below them.
const (
	maxNodes    = 10_000
	maxInputs   = 100_000 // edges, over all nodes
	maxSides    = 1_000   // over all nodes
	maxPatterns = 100_000 // over all sources
	maxName     = 256     // bytes of a job's or an operator's name, and of a suffix
	maxPath     = 4_096   // bytes of a path, a pattern or a site
	maxType     = 65_536  // bytes of a schema's text
	maxGiven    = 16      // numbers or columns that an operator was given
)

// Name returns the function that the job has called to add the node.
func (n *Node) Name() string { return cmp.Or(n.Library, n.Op) }

// String names a node as error messages do: the function and the place of its call.
func (n *Node) String() string {
	if n.Site == "" {
		return n.Name()
	}
	return n.Name() + " (" + n.Site + ")"
}

// Validate reports everything that is wrong with the graph, each problem with its operator and call site. The other functions of this
// package accept only valid graphs.
func (g *Graph) Validate() error {
	if len(g.Nodes) > maxNodes {
		return fmt.Errorf("job %.*s has %d operators, more than %d", maxName, g.Job, len(g.Nodes), maxNodes)
	}
	p := &problems{}
	p.text("job", "name", g.Job, maxName)
	p.check(g.SplitBytes == 0 || g.SplitBytes >= MinSplitBytes && g.SplitBytes <= MaxSplitBytes, "the size of splits is %d bytes: use 1KiB to 1TiB", g.SplitBytes)
	inputs, sides, patterns, sinks := 0, 0, 0, 0
	for i := range g.Nodes {
		n := &g.Nodes[i]
		inputs += len(n.Inputs)
		sides += len(n.Sides)
		if n.Source != nil {
			patterns += len(n.Source.Patterns)
		}
		if n.Kind == Sink {
			sinks++
		}
		p.node(g, i)
	}
	p.check(inputs <= maxInputs, "the operators have %d inputs, more than %d", inputs, maxInputs)
	p.check(sides <= maxSides, "the operators read %d datasets as a whole, more than %d", sides, maxSides)
	p.check(patterns <= maxPatterns, "the sources have %d patterns, more than %d", patterns, maxPatterns)
	p.check(sinks > 0, "job %s writes nothing: add a sink such as csvio.Write", g.Job)
	p.joins(g)
	p.overlaps(g)
	p.newFiles(g)
	p.run(g)
	p.flags(g)
	p.copies(g)
	p.checkpoints(g)
	p.loops(g)
	p.multiJoins(g)
	p.needs(g)
	return errors.Join(p.found...)
}

// problems collects what is wrong.
type problems struct{ found []error }

func (p *problems) check(ok bool, format string, args ...any) {
	if !ok {
		p.found = append(p.found, fmt.Errorf(format, args...))
	}
}

// text checks that a string is neither empty nor longer than limit bytes.
func (p *problems) text(owner, what, s string, limit int) {
	p.check(s != "", "%s: the %s is empty", owner, what)
	p.check(len(s) <= limit, "%s: the %s has %d bytes, more than %d", owner, what, len(s), limit)
}

// node checks one node: its name, its inputs, and that its description fits its kind.
func (p *problems) node(g *Graph, i int) {
	n := &g.Nodes[i]
	name := fmt.Sprintf("operator %d", i)
	if n.Op != "" && len(n.Name()) <= maxName && len(n.Site) <= maxPath {
		name = n.String()
	}
	p.check(n.ID == i, "%s: its ID is %d at position %d", name, n.ID, i)
	p.text(name, "operator's name", n.Op, maxName)
	p.check(len(n.Library) <= maxName, "%s: the library's name has %d bytes, more than %d", name, len(n.Library), maxName)
	p.check(len(n.Site) <= maxPath, "%s: the call site has %d bytes, more than %d", name, len(n.Site), maxPath)
	p.check(len(n.Type) <= maxType, "%s: the type has %d bytes, more than %d", name, len(n.Type), maxType)
	p.check(len(n.Options) <= maxName, "%s: the hash of its options has %d bytes, more than %d", name, len(n.Options), maxName)
	p.check(len(n.Given) <= maxGiven, "%s: it was given %d numbers, more than %d", name, len(n.Given), maxGiven)
	for _, in := range n.Inputs {
		ordered := in >= 0 && in < i
		p.check(ordered, "%s: its input %d does not come before it", name, in)
		p.check(!ordered || g.Nodes[in].Kind != Sink, "%s: its input %d is a sink, which has no output", name, in)
	}
	for k, side := range n.Sides {
		ordered := side >= 0 && side < i && (k == 0 || side > n.Sides[k-1])
		p.check(ordered, "%s: its side input %d does not come before it, in increasing order", name, side)
		p.check(!ordered || g.Nodes[side].Kind == Exchange, "%s: its side input %d is no exchange", name, side)
	}
	p.check(len(n.Sides) == 0 || n.Kind != Source && n.Kind != Join, "%s: it takes no records one by one, so it can't have side inputs", name)
	for k, in := range n.Lookup {
		p.check(n.Kind == Join && (in == 0 || in == 1) && (k == 0 || in > n.Lookup[k-1]), "%s: its input %d can't be looked up", name, in)
	}
	for k, in := range n.Filtered {
		p.check(n.Kind == Join && (in == 0 || in == 1) && (k == 0 || in > n.Filtered[k-1]), "%s: its input %d can't be filtered", name, in)
	}
	p.check(n.Kind <= Join, "%s: unknown kind %d", name, n.Kind)
	p.check(n.Order <= Varies, "%s: unknown order %d", name, n.Order)
	p.check((n.Kind == Source) == (n.Source != nil), "%s: a source, and only a source, says what it reads", name)
	p.check((n.Kind == Exchange) == (n.Exchange != nil), "%s: an exchange, and only an exchange, says how it partitions", name)
	p.check((n.Kind == Sink) == (n.Sink != nil), "%s: a sink, and only a sink, says where it writes", name)
	switch n.Kind {
	case Source:
		p.check(len(n.Inputs) == 0, "%s: a source has no inputs, this one has %d", name, len(n.Inputs))
	case Sink:
		p.check(len(n.Inputs) == 1, "%s: a sink has one input, this one has %d", name, len(n.Inputs))
	case Join:
		p.check(len(n.Inputs) == 2, "%s: it joins two inputs, and has %d", name, len(n.Inputs))
	default:
		p.check(len(n.Inputs) > 0, "%s: it has no input", name)
	}
	p.check(n.Sort == nil || SortAt(g, i) != nil, "%s: its exchanges are not those of a sort", name)
	p.descriptions(name, n)
}

// descriptions checks what a source, an exchange or a sink says about itself.
func (p *problems) descriptions(name string, n *Node) {
	if s := n.Source; s != nil {
		p.check(s.Items >= 0 && s.ItemBytes >= 0, "%s: %d items of %d bytes: neither may be negative", name, s.Items, s.ItemBytes)
		p.check(len(s.Patterns) == 0 || s.Items == 0, "%s: it reads files and items at once", name)
		p.check(s.Table == "" || len(s.Patterns) == 1 && !n.ReadsStdin(), "%s: name one table", name)
		for _, pattern := range s.Patterns {
			p.text(name, "path to read", pattern, maxPath)
		}
	}
	if x := n.Exchange; x != nil {
		p.check(x.Partitioning <= ByFunction, "%s: unknown partitioning %d", name, x.Partitioning)
		p.check(x.Partitions >= 0 && x.Partitions <= MaxPartitions, "%s: %d partitions: it takes 1 to %d, or 0 to follow the input's size",
			name, x.Partitions, MaxPartitions)
		p.check(x.Partitioning != ByNothing || x.Partitions <= 1, "%s: %d partitions, but everything goes into one", name, x.Partitions)
	}
	if c := n.Calls; c != nil {
		p.check(c.Concurrency >= 1 && c.Concurrency <= MaxConcurrency, "%s: the concurrency is %d: it takes 1 to %d", name, c.Concurrency, MaxConcurrency)
		p.check(len(c.Saved) <= maxPath, "%s: the path of the saved results has %d bytes, more than %d", name, len(c.Saved), maxPath)
		p.check(n.Exchange != nil && n.Exchange.Partitions >= 1 && n.Exchange.Partitions <= MaxCallTasks, "%s: calls take 1 to %d tasks", name, MaxCallTasks)
	}
	if c := n.Connector; c != nil {
		p.text(name, "connector's Name", c.Name, maxPath)
		p.check(c.Concurrency >= 0 && c.Concurrency <= MaxConcurrency, "%s: the concurrency is %d: it takes 1 to %d, or 0 for no limit", name, c.Concurrency, MaxConcurrency)
		p.check(n.Sink != nil || n.Source != nil && len(n.Source.Patterns) == 0, "%s: only a source without files or a sink can be a connector", name)
	}
	if l := n.Sink; n.WritesFiles() {
		p.text(name, "path to write", l.Path, maxPath)
		p.check(len(l.Suffix) <= maxName && !strings.ContainsAny(l.Suffix, "/\\"), "%s: %.*q is not a valid file name suffix", name, maxName, l.Suffix)
		p.check(l.Mode <= Append, "%s: unknown mode %d", name, l.Mode)
		p.check(!l.ReplacesPartitions || len(l.By) > 0 && l.Mode == Append, "%s: sink.ReplacePartitions needs "+
			"partitions: add sink.By, or use sink.Replace() if each run should replace the whole output", name)
		p.check(l.FileBytes >= 0, "%s: files of %d bytes", name, l.FileBytes)
		p.check(len(l.By) <= maxGiven, "%s: it makes directories by %d columns, more than %d", name, len(l.By), maxGiven)
		for _, column := range l.By {
			p.text(name, "name of a column", column, maxName)
		}
	}
}

// joins checks that the two inputs of a join are partitioned alike and that only the join reads them.
func (p *problems) joins(g *Graph) {
	users := make([]int, len(g.Nodes))
	for i := range g.Nodes {
		for _, id := range slices.Concat(g.Nodes[i].Inputs, g.Nodes[i].Sides) {
			if id >= 0 && id < len(users) {
				users[id]++
			}
		}
	}
	for i := range g.Nodes {
		n := &g.Nodes[i]
		if n.Kind != Join || len(n.Inputs) != 2 || min(n.Inputs[0], n.Inputs[1]) < 0 || max(n.Inputs[0], n.Inputs[1]) >= i {
			continue
		}
		a, b := &g.Nodes[n.Inputs[0]], &g.Nodes[n.Inputs[1]]
		if a.Exchange == nil || b.Exchange == nil {
			p.check(false, "%s: it joins %s and %s, one of which is no exchange", n, a, b)
			continue
		}
		p.check(a.Exchange.Partitioning == ByHash && b.Exchange.Partitioning == ByHash && a.Exchange.Partitions == b.Exchange.Partitions,
			"%s: it joins %s and %s, which are not partitioned alike by hash", n, a, b)
		p.check(users[n.Inputs[0]] == 1 && users[n.Inputs[1]] == 1, "%s: it joins %s and %s, and another operator reads one of them", n, a, b)
	}
}

// overlaps finds sinks that write to the same directory, or to one inside another's. The second rename would fail, or would change an
// output that is already published.
func (p *problems) overlaps(g *Graph) {
	type output struct {
		dir  string // clean, with a trailing slash, so that a prefix is a parent
		node *Node
	}
	var outputs []output
	var printed *Node
	for i := range g.Nodes {
		switch n := &g.Nodes[i]; {
		case n.WritesStdout():
			p.check(printed == nil, "%s and %s both write to standard output (-): name a directory for one of them", printed, n)
			printed = n
		case n.WritesFiles() && n.Sink.Path != "":
			outputs = append(outputs, output{strings.TrimSuffix(path.Clean(n.Sink.Path), "/") + "/", n})
		}
	}
	for i := range g.Nodes {
		n := &g.Nodes[i]
		if n.Calls == nil || n.Calls.Saved == "" {
			continue
		}
		for _, o := range outputs {
			p.check(!strings.HasPrefix(path.Clean(n.Calls.Saved)+"/", o.dir), "%s saves results in %s, inside the output %s of %s: choose another directory, "+
				"because an output must not exist before its job has succeeded", n, n.Calls.Saved, o.node.Sink.Path, o.node)
		}
	}
	slices.SortStableFunc(outputs, func(a, b output) int { return strings.Compare(a.dir, b.dir) })
	for i, outer := 1, 0; i < len(outputs); i++ {
		a, b := outputs[outer], outputs[i]
		switch {
		case a.dir == b.dir:
			p.check(false, "%s and %s both write to %s", a.node, b.node, b.node.Sink.Path)
		case strings.HasPrefix(b.dir, a.dir):
			p.check(false, "%s writes to %s, inside the output %s of %s", b.node, b.node.Sink.Path, a.node.Sink.Path, a.node)
		default:
			outer = i
		}
	}
}
