package api

import (
	"maps"
	"math"
	"slices"

	"fletch/internal/base/plan"
	"fletch/internal/base/plan/where"
)

// ZoneRules begins a graph's Zone that has no name. The content of its TZif file follows, in base64.
const ZoneRules = "tzif:"

// GraphOf returns the message for a graph.
func GraphOf(g *plan.Graph) *Graph {
	return &Graph{
		Job: g.Job, Nodes: EachAt(g.Nodes, nodeOf), SubmittedUnixNanos: g.Submitted, Zone: Text(g.Zone), Args: Text(g.Args),
		FixedPartitions: g.FixedPartitions, Adopt: g.Adopt, SplitBytes: g.SplitBytes, Flags: flagsOf(g.Flags),
		Checkpoints: checkpointsOf(g.Checkpoints), Earlier: earlierOf(g.Earlier), Run: runOf(g.Run),
	}
}

// Plan returns the graph in a message. The caller still has to call plan.Graph.Validate.
func (m *Graph) Plan() (*plan.Graph, error) {
	c := &checker{message: "Graph"}
	if !c.present(m != nil) || !c.count("operators", len(m.GetNodes()), maxNodes) {
		return nil, c.err
	}
	return checked(c, &plan.Graph{
		Job: m.GetJob(), Nodes: Each(m.GetNodes(), c.node), Submitted: m.GetSubmittedUnixNanos(), Zone: m.GetZone(),
		Args: m.GetArgs(), FixedPartitions: m.GetFixedPartitions(), Adopt: m.GetAdopt(), Flags: flags(m.GetFlags()),
		SplitBytes:  c.size("the size of splits", m.GetSplitBytes()),
		Checkpoints: c.checkpoints(m.GetCheckpoints()), Earlier: c.earlier(m.GetEarlier()), Run: c.run(m.GetRun()),
	})
}

// HasConnectorsOrTables reports whether the job's own code plans a source or commits a sink.
func (m *Graph) HasConnectorsOrTables() bool {
	return slices.ContainsFunc(m.GetNodes(), func(n *Node) bool {
		return n.GetConnector() != nil || len(n.GetSource().GetTable()) > 0
	})
}

// StepsNeedCode reports whether the job's steps may call its code. The listing of a named or incremental run asks the
// readers of its sources whether files have records.
func (m *Graph) StepsNeedCode() bool {
	isIncremental := slices.ContainsFunc(m.GetNodes(), func(n *Node) bool { return n.GetSource().GetOnlyNew() })
	return m.HasConnectorsOrTables() || isIncremental || m.GetRun().GetId() != "" || m.GetRun().GetFinishes()
}

func flagsOf(flags plan.Flags) []*Flag {
	return Each(slices.Sorted(maps.Keys(flags)), func(name string) *Flag {
		return &Flag{Name: []byte(name), Digest: []byte(flags[name])}
	})
}

func flags(messages []*Flag) plan.Flags {
	if len(messages) == 0 {
		return nil
	}
	flags := plan.Flags{}
	for _, m := range messages {
		flags[string(m.GetName())] = string(m.GetDigest())
	}
	return flags
}

func nodeOf(n *plan.Node) *Node {
	m := &Node{
		Id: narrow(n.ID), Kind: uint32(n.Kind), Role: uint32(n.Role), Op: n.Op, Site: n.Site,
		Inputs: narrowAll(n.Inputs), Sides: narrowAll(n.Sides), Lookup: narrowAll(n.Lookup), Order: uint32(n.Order),
		Type: n.Type, Given: n.Given, Options: n.Options, Filtered: narrowAll(n.Filtered), Reduces: uint32(n.Reduces), Needs: needsOf(n.Needs),
		Lenient: uint32(n.Lenient), Library: n.Library,
	}
	if s := n.Source; s != nil {
		m.Source = &Input{Items: s.Items, ItemBytes: s.ItemBytes, Cut: uint32(s.Cut), Multiline: s.Multiline, TablesAsFiles: s.TablesAsFiles, OnlyNew: s.OnlyNew}
		m.Source.Patterns, m.Source.Table = BytesOf(s.Patterns), []byte(s.Table)
		m.Source.Rereads = s.Rereads
		m.Source.EqualFiles = s.EqualFiles
		m.Source.Where = EachAt(s.Where, (*where.Condition).Encode)
		if f := s.Found; f != nil {
			m.Source.Found = foundOf(*f)
		}
	}
	if x := n.Exchange; x != nil {
		m.Exchange = &Shuffle{
			Partitioning: uint32(x.Partitioning), Partitions: narrow(x.Partitions), Combine: x.Combine, Ordered: x.Ordered,
			Thin: x.Thin, Optional: x.Optional,
		}
	}
	if l := n.Sink; l != nil {
		m.Sink = LocationOf(*l)
	}
	if c := n.Calls; c != nil {
		m.Calls = &Calls{Concurrency: narrow(c.Concurrency), Saved: []byte(c.Saved)}
	}
	if c := n.Connector; c != nil {
		m.Connector = &Connector{Name: []byte(c.Name), Concurrency: narrow(c.Concurrency), Effect: uint32(c.Effect), State: c.State, Address: c.Address}
	}
	if c := n.Checkpoint; c != nil {
		m.Checkpoint = &Checkpoint{Name: []byte(c.Name), Version: []byte(c.Version)}
	}
	if s := n.Sort; s != nil {
		m.Sort = &Sort{Sample: narrow(s.Sample), Bounds: narrow(s.Bounds), Ranges: narrow(s.Ranges)}
	}
	if j := n.MultiJoin; j != nil {
		m.JoinKeys = Each(j.Keys, func(key plan.InputSet) uint64 { return uint64(key) })
	}
	if l := n.Loop; l != nil {
		m.Loop = &Loop{Rounds: narrow(l.Rounds), Next: narrow(l.Next), Done: narrow(l.Done)}
	}
	return m
}

func (c *checker) node(m *Node) plan.Node {
	known := func(what string, value, last uint32) {
		if value > last {
			c.fail("operator %d has the unknown %s %d", m.GetId(), what, value)
		}
	}
	known("kind", m.GetKind(), uint32(plan.Join))
	known("order", m.GetOrder(), uint32(plan.Varies))
	n := plan.Node{
		ID:      c.index("an operator's id", m.GetId(), maxNodes),
		Kind:    plan.Kind(m.GetKind()),
		Role:    plan.Role(m.GetRole()),
		Op:      m.GetOp(),
		Site:    m.GetSite(),
		Library: m.GetLibrary(),
		Inputs:  c.nodes("inputs", m.GetInputs()),
		Sides:   c.nodes("sides", m.GetSides()),
		Lookup:  c.nodes("inputs to look up", m.GetLookup()),
		Order:   plan.Order(m.GetOrder()),
		Type:    m.GetType(),
		Given:   m.GetGiven(),

		Options:  m.GetOptions(),
		Filtered: c.nodes("inputs to filter", m.GetFiltered()),
		Reduces:  uint8(min(m.GetReduces(), math.MaxUint8)),
		Lenient:  uint8(min(m.GetLenient(), math.MaxUint8)),
		Needs:    c.needs(m.GetNeeds()),
	}
	if keys := m.GetJoinKeys(); len(keys) > 0 && c.count("keys of a join", len(keys), maxNodes) {
		n.MultiJoin = &plan.MultiJoin{Keys: Each(keys, func(key uint64) plan.InputSet { return plan.InputSet(key) })}
	}
	if s := m.GetSource(); s != nil {
		n.Source = &plan.Input{Items: c.size("a source's items", s.GetItems()), ItemBytes: c.size("an item's size", s.GetItemBytes())}
		if s.GetCut() > uint32(plan.CutNever) {
			c.fail("the files of operator %d are to be cut in the unknown way %d", m.GetId(), s.GetCut())
		}
		n.Source.Cut, n.Source.Multiline, n.Source.TablesAsFiles, n.Source.OnlyNew = plan.Cut(s.GetCut()), s.GetMultiline(), s.GetTablesAsFiles(), s.GetOnlyNew()
		n.Source.Rereads = s.GetRereads()
		n.Source.EqualFiles = s.GetEqualFiles()
		for _, text := range s.GetWhere() {
			condition, err := where.Decode(text)
			c.keep(err)
			n.Source.Where = append(n.Source.Where, condition)
		}
		n.Source.Patterns, n.Source.Table = Strings(s.GetPatterns()), string(s.GetTable())
		if f := s.GetFound(); f != nil {
			n.Source.Found = new(c.found(f))
		}
	}
	if x := m.GetExchange(); x != nil {
		known("partitioning", x.GetPartitioning(), uint32(plan.ByFunction))
		n.Exchange = &plan.Shuffle{
			Partitioning: plan.Partitioning(x.GetPartitioning()),
			Partitions:   c.index("an exchange's partitions", x.GetPartitions(), maxPartitions+1),
			Combine:      x.GetCombine(),
			Ordered:      x.GetOrdered(),
			Thin:         x.GetThin(),
			Optional:     x.GetOptional(),
		}
	}
	if l := m.GetSink(); l != nil {
		known("mode", l.GetMode(), uint32(plan.Append))
		n.Sink = new(l.Plan())
	}
	if calls := m.GetCalls(); calls != nil {
		n.Calls = &plan.Calls{Concurrency: int(calls.GetConcurrency()), Saved: string(calls.GetSaved())}
	}
	if connector := m.GetConnector(); connector != nil {
		known("effect", connector.GetEffect(), uint32(plan.Replaces))
		n.Connector = &plan.Connector{
			Name: string(connector.GetName()), Concurrency: int(connector.GetConcurrency()),
			Effect: plan.Effect(connector.GetEffect()), State: connector.GetState(), Address: connector.GetAddress(),
		}
	}
	if checkpoint := m.GetCheckpoint(); checkpoint != nil {
		n.Checkpoint = &plan.Checkpoint{Name: string(checkpoint.GetName()), Version: string(checkpoint.GetVersion())}
	}
	if s := m.GetSort(); s != nil {
		n.Sort = &plan.Sort{Sample: int(s.GetSample()), Bounds: int(s.GetBounds()), Ranges: int(s.GetRanges())}
	}
	if l := m.GetLoop(); l != nil {
		n.Loop = &plan.Loop{Rounds: int(l.GetRounds()), Next: c.index("a loop's end", l.GetNext(), maxNodes), Done: c.index("a loop's end", l.GetDone(), maxNodes)}
	}
	return n
}

func needsOf(n plan.Needs) *Needs {
	if n.IsZero() {
		return nil
	}
	return &Needs{Labels: n.Labels, MemoryBytes: n.MemoryBytes}
}

func (c *checker) needs(m *Needs) plan.Needs {
	return plan.Needs{Labels: m.GetLabels(), MemoryBytes: c.size("the memory of a task", m.GetMemoryBytes())}
}

// LocationOf returns the message for a location.
func LocationOf(l plan.Location) *Location {
	return &Location{Path: []byte(l.Path), Suffix: l.Suffix, Mode: uint32(l.Mode), By: l.By, FileBytes: l.FileBytes,
		FileRows: l.FileRows, Files: int64(l.Files), Consumes: []byte(l.Consumes), CopyOf: []byte(l.CopyOf),
		Table: l.Table, ByManifest: l.ByManifest, Members: BytesOf(l.Members), ReplacesPartitions: l.ReplacesPartitions,
		Dialect: l.Dialect}
}

// Plan returns the location in a message.
func (m *Location) Plan() plan.Location {
	return plan.Location{Path: string(m.GetPath()), Suffix: m.GetSuffix(), Mode: plan.Mode(m.GetMode()), By: m.GetBy(), FileBytes: m.GetFileBytes(),
		FileRows: m.GetFileRows(), Files: int(m.GetFiles()), CopyOf: string(m.GetCopyOf()),
		Consumes: string(m.GetConsumes()), Table: m.GetTable(), ByManifest: m.GetByManifest(),
		Members: Strings(m.GetMembers()), ReplacesPartitions: m.GetReplacesPartitions(), Dialect: m.GetDialect()}
}
