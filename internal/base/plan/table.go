package plan

import "slices"

// ReadsTable reports whether the node is a source with Input.Table.
func (n *Node) ReadsTable() bool { return n.Source != nil && n.Source.Table != "" }

// HasTables reports whether the graph reads a table. Its list step then runs the job's code.
func (g *Graph) HasTables() bool {
	return slices.ContainsFunc(g.Nodes, func(n Node) bool { return n.ReadsTable() })
}

// HasPosition reports whether the node is a source whose progress the outputs store as one value, not as a list of consumed files.
func (n *Node) HasPosition() bool {
	return n.Source != nil && n.Source.OnlyNew && (n.Connector != nil || n.ReadsTable())
}

// WritesTable reports whether the node is a sink with Location.Table.
func (n *Node) WritesTable() bool { return n.Connector != nil && n.Sink != nil && n.Sink.Table }
