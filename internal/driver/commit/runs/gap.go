package runs

import (
	"slices"
	"strings"
	"time"

	"fletch/internal/base/files/ledger"
	"fletch/internal/base/plan"
)

// Gap says that an output lacks the rows of an abandoned run, or may.
type Gap struct {
	Identity
	Repair    plan.Repair `json:"repair,omitempty"` // if only that was abandoned
	Abandoned int64       `json:"abandoned"`        // in nanoseconds since 1970
	// Output has the state Lost, or Committing if it could not be asked.
	Output Output `json:"output"`
	// Partial says that another output has the rows.
	Partial bool `json:"partial,omitempty"`
	// Inputs has some of the files that the run has consumed, and Ranges has its tables and connectors.
	Inputs []ledger.Input `json:"inputs,omitempty"`
	Ranges Files          `json:"ranges,omitempty"`
}

// maxGaps is how many gaps the record keeps.
const maxGaps = 1000

// gapInputs is how many of a run's files a gap has.
const gapInputs = 8

// Gap returns the gap that a run leaves in an output if it is abandoned now.
func (r *Run) Gap(key string, now time.Time) Gap {
	inputs, _ := ledger.DecodeInputs(r.Inputs) //nolint:errcheck // then only a redo closes the gap
	inputs = slices.DeleteFunc(inputs, func(in ledger.Input) bool { return in.Use != ledger.Consumed })
	return Gap{
		Identity:  r.Identity,
		Repair:    r.Repair,
		Abandoned: now.UnixNano(),
		Output:    Output{Key: key, ID: r.Output(key).ID, State: Lost},
		Partial:   r.Has(Published),
		Inputs:    inputs[:min(len(inputs), gapInputs)],
		Ranges:    r.Files.Ranges(),
	}
}

// Key identifies a gap.
func (g *Gap) Key() string { return g.Output.Key + " " + g.ID() }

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

func (c *content) addGaps(gaps []Gap) {
	for _, gap := range gaps {
		if !slices.ContainsFunc(c.Gaps, func(g Gap) bool { return g.Key() == gap.Key() }) {
			c.Gaps = append(c.Gaps, gap)
		}
	}
	c.Gaps = c.Gaps[max(len(c.Gaps)-maxGaps, 0):]
}

// closeGaps removes the gaps that runs have filled.
func (c *content) closeGaps() {
	c.Gaps = slices.DeleteFunc(c.Gaps, func(g Gap) bool {
		path, _, _ := strings.Cut(g.Output.Key, ".")
		isFilled := func(o Output) bool { return o.State == Published && strings.HasPrefix(o.Key, path) }
		return c.find(func(r *Run) bool {
			return slices.Contains(r.Fills, g.Key()) && slices.ContainsFunc(r.Outputs, isFilled)
		}) != nil
	})
}
