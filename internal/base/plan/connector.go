package plan

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"slices"
)

// Connector describes a source or a sink whose steps are code of the job: see package connector.
type Connector struct {
	// Name says what is read or written. It is also the path of a sink.
	Name string `json:"name"`
	// Concurrency is the most attempts that use the connector at once. Zero means no limit.
	Concurrency int `json:"concurrency,omitempty"`
	// Of a sink:
	Effect  Effect `json:"effect,omitempty"`
	State   bool   `json:"state,omitempty"` // it stores values for the engine
	Address uint64 `json:"-"`               // a hash that tells apart destinations with one name; may be zero
}

// AddressOf returns the Connector.Address of a destination, such as the URL of a database. It is zero for none.
func AddressOf(destination string) uint64 {
	if destination == "" {
		return 0
	}
	sum := sha256.Sum256([]byte(destination))
	return binary.BigEndian.Uint64(sum[:])
}

// Effect is what the commit of a connector's sink does to the records of earlier jobs.
type Effect uint8

// The effects: see package connector.
const (
	Appends Effect = iota
	Upserts
	Replaces
)

// Limits of what connectors put into the replicated state, in bytes.
const (
	MaxPlanBytes    = 16 << 20 // of all splits of a source
	MaxReceiptBytes = 4 << 10
	// MaxPositionBytes is the limit for the position of a source.
	MaxPositionBytes = 64 << 10
)

// ErrLost is wrapped by the error of an attempt whose split can't be read any more, so that its source has to be planned again.
var ErrLost = errors.New("the source's plan is lost")

// Listed reports whether the node is a source whose splits come from a list step: one of files, or a connector.
func (n *Node) Listed() bool {
	return n.Source != nil && (len(n.Source.Patterns) > 0 || n.Connector != nil)
}

// WritesFiles reports whether the node is a sink that is not a connector.
func (n *Node) WritesFiles() bool { return n.Sink != nil && n.Connector == nil }

// HasConnector reports whether the graph has a connector of a kind, Source or Sink.
func (g *Graph) HasConnector(kind Kind) bool {
	return slices.ContainsFunc(g.Nodes, func(n Node) bool { return n.Connector != nil && n.Kind == kind })
}

// HasConnectors reports whether the graph has a connector of either kind.
func (g *Graph) HasConnectors() bool { return g.HasConnector(Source) || g.HasConnector(Sink) }

// CheckAdvice says how to find out whether the outputs of the job with an ID are published, if the engine can't tell.
func (g *Graph) CheckAdvice(id string) string {
	if g.HasConnector(Sink) {
		return "before you run the job again, check whether its records are there"
	}
	return "before you run the job again, check whether _SUCCESS there contains " + id
}

// CheckQuarantine returns an error if a job that may quarantine records has no place for them.
func (g *Graph) CheckQuarantine(maxFailedRecords int) error {
	if maxFailedRecords > 0 && !slices.ContainsFunc(g.Nodes, func(n Node) bool { return n.WritesFiles() }) {
		return errors.New("--max-failed-records needs an output of files, which gets the list of quarantined records: add one to the job, or leave out the flag")
	}
	return nil
}
