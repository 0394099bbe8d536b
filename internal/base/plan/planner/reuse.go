package planner

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"

	"fletch/internal/base/plan"
)

// Reuse says what a job need not compute, because sealed checkpoints and published outputs make it unnecessary.
//
// A stage is volatile if it may write other records in another run: it reads a source without versions, or is order-dependent. Pieces after
// such a stage can't be combined with those of another run, except as storesAnswers says.
// Nor can a checkpoint after it be used if the stage runs again for another reader,
// because the two would disagree about its records. Any other stage may call functions that give other records each
// time. That shows only in the checksums of a checkpoint's forks, which its stage compares once they are computed.
type Reuse struct {
	// Used has the seals of the checkpoints that are read in place of being computed, by node.
	Used map[int]*plan.Seal
	// Refused says, by node, why a sealed checkpoint is not used.
	Refused map[int]string
	// Skipped says for each stage that nothing needs it.
	Skipped []bool
	// Omitted lists for each stage the outputs that nothing needs.
	Omitted [][]int

	graph   *plan.Graph
	stages  []plan.Stage
	rulesID string
	before  map[int]*needs // by checkpoint and published sink: what it takes to compute only it
}

// needs is what it takes to compute some outputs.
type needs struct {
	stages  []bool
	outputs []bool // by node: exchanges and sinks
}

// NewReuse decides which checkpoints a job uses, except for those that have proved damaged. The stages are those that Settle returned,
// for rules with this ID.
func NewReuse(g *plan.Graph, stages []plan.Stage, rulesID string, damaged []int) *Reuse {
	g = plan.Reordered(g, stages)
	r := &Reuse{Used: map[int]*plan.Seal{}, Refused: map[int]string{}, graph: g, stages: stages, rulesID: rulesID, before: map[int]*needs{}}
	r.Skipped, r.Omitted = make([]bool, len(stages)), make([][]int, len(stages))
	// A repair without input still needs its tasks: a connector removes rows only in a commit with receipts.
	nothingNew, published := g.NothingNew() && g.Repair() == "", g.Published()
	if g.Earlier == nil && !nothingNew && len(published) == 0 {
		return r
	}
	var sinks []int
	for i := range g.Nodes {
		if g.Nodes[i].Kind == plan.Sink && !nothingNew && !slices.Contains(published, i) {
			sinks = append(sinks, i)
		}
	}
	for _, sink := range published {
		r.before[sink] = r.needsOf([]int{sink})
	}
	var sealed []int
	for i := range stages {
		if c := stages[i].Root; stages[i].Seals {
			r.before[c] = r.needsOf([]int{c})
			if s := g.StoredOf(c); s != nil && s.Seal != nil {
				sealed = append(sealed, i)
			}
		}
	}
	for _, i := range sealed {
		c := stages[i].Root
		switch seal := g.StoredOf(c).Seal; {
		case slices.Contains(damaged, c) && len(r.sealedForks(c)) > 0:
			r.Refused[c] = "a piece is damaged, or a function before it gave other records this time"
		case slices.Contains(damaged, c):
			r.Refused[c] = "a piece is damaged"
		case seal.Layout != r.Layout(c) || slices.ContainsFunc(seal.Pieces, func(p plan.Part) bool { return p.Partition >= stages[i].Partitions }):
			r.Refused[c] = "the stages before it have changed"
		default:
			r.Used[c] = seal
		}
	}
	n := r.needsOf(sinks)
	for r.refuseOne(n) {
		n = r.needsOf(sinks)
	}
	for c := range r.Used {
		if !r.isRead(c, n) {
			delete(r.Used, c)
		}
	}
	for i := range stages {
		s := &stages[i]
		r.Skipped[i] = !n.stages[i]
		if seal := r.Used[s.Root]; s.Seals && seal != nil && len(seal.Quarantine) > 0 && !quarantineIsPublished(g) {
			// The stage restores the quarantine, unless another one does.
			r.Skipped[i] = slices.ContainsFunc(slices.Collect(maps.Keys(r.Used)), func(other int) bool { return r.covers(other, s.Root, n) })
		}
		if s.Seals && r.Used[s.Root] != nil && r.computesFork(s.Root, n) {
			r.Skipped[i] = false
		}
		r.Omitted[i] = n.omitted(s)
	}
	return r
}

// sealedForks returns the checksums that the seal of a checkpoint has of other datasets.
func (r *Reuse) sealedForks(checkpoint int) plan.Checksums {
	return plan.SealedChecksums(r.graph, checkpoint).Only(func(d plan.Dataset) bool { return d.Node != checkpoint })
}

// computesFork reports whether a stage runs that computes a fork of a sealed checkpoint again.
func (r *Reuse) computesFork(checkpoint int, n *needs) bool {
	forks := r.sealedForks(checkpoint)
	return slices.ContainsFunc(r.Before(checkpoint), func(i int) bool {
		isInStage := func(fork plan.Summed) bool { return slices.Contains(r.stages[i].Nodes, fork.Node) }
		return n.stages[i] && slices.ContainsFunc(forks, isInStage)
	})
}

// quarantineIsPublished reports whether an earlier run has published the output that lists the quarantined records.
func quarantineIsPublished(g *plan.Graph) bool {
	return slices.Contains(g.Published(), slices.IndexFunc(g.Nodes, func(n plan.Node) bool { return n.WritesFiles() }))
}

// Upstream reports for each stage whether it computes an output, directly or not, and for each node whether it is
// written for that.
func Upstream(g *plan.Graph, stages []plan.Stage, output int) (runs, written []bool) {
	n := (&Reuse{graph: g, stages: stages}).needsOf([]int{output})
	return n.stages, n.outputs
}

// needsOf follows outputs back to the sources, and to the checkpoints that are used.
func (r *Reuse) needsOf(outputs []int) *needs {
	g := r.graph
	n := &needs{stages: make([]bool, len(r.stages)), outputs: make([]bool, len(g.Nodes))}
	for _, out := range outputs {
		n.outputs[out] = true
	}
	ends := plan.LoopEnds(g)
	for i := len(r.stages) - 1; i >= 0; i-- {
		s := &r.stages[i]
		omitted := n.omitted(s)
		if n.stages[i] = len(omitted) < len(s.Outputs) || s.Seals && n.outputs[s.Root]; !n.stages[i] {
			continue
		}
		reads := s.Without(g, omitted).Reads(g)
		for _, c := range s.If {
			reads = append(reads, c.Exchange)
		}
		for _, x := range reads {
			n.outputs[x] = r.Used[x] == nil
			if other, ok := ends[x]; ok {
				n.outputs[other] = true
			}
		}
	}
	return n
}

func (n *needs) omitted(s *plan.Stage) (outputs []int) {
	for _, out := range s.Outputs {
		if !n.outputs[out] {
			outputs = append(outputs, out)
		}
	}
	return outputs
}

// isRead reports whether a stage that runs has a node as its root.
func (r *Reuse) isRead(root int, n *needs) bool {
	return slices.ContainsFunc(r.stages, func(s plan.Stage) bool { return s.Root == root && n.stages[s.ID] })
}

// refuseOne removes the last checkpoint from Used that would disagree with the rest of the job. It reports whether there was one.
func (r *Reuse) refuseOne(n *needs) bool {
	var read []int
	for c := range r.graph.Nodes {
		if r.Used[c] != nil && r.isRead(c, n) {
			read = append(read, c)
		}
	}
	for _, c := range slices.Backward(read) {
		if why := r.conflict(c, read, n); why != "" {
			delete(r.Used, c)
			r.Refused[c] = why
			return true
		}
	}
	return false
}

// conflict returns why a checkpoint can't be used beside the stages that run and the other checkpoints that are read, or "".
func (r *Reuse) conflict(c int, read []int, n *needs) string {
	seal := r.Used[c]
	for i, before := range r.before[c].stages {
		if !before {
			continue
		}
		why := r.whyVolatile(&r.stages[i])
		if why == "" && len(seal.Quarantine) > 0 { // the seal does not say which stage has quarantined which record
			why = fmt.Sprintf("stage %d may have quarantined records", i)
		}
		if why == "" {
			continue
		}
		if n.stages[i] || len(seal.Quarantine) > 0 && r.isRead(r.stages[i].Root, n) && r.stages[i].Root != c {
			return why + ", and runs again for another part of the job"
		}
		for _, other := range read {
			if other == c || !r.before[other].stages[i] {
				continue
			}
			if r.Used[other].Origin != seal.Origin || len(seal.Quarantine) > 0 && len(r.Used[other].Quarantine) > 0 && !r.covers(c, other, n) && !r.covers(other, c, n) {
				return why + ", and checkpoint " + r.graph.Nodes[other].Checkpoint.Name + " has its own result of that"
			}
		}
	}
	own := plan.SealedChecksums(r.graph, c)
	for _, other := range read {
		if d, differs := own.Conflict(plan.SealedChecksums(r.graph, other)); differs {
			name := r.graph.Nodes[other].Checkpoint.Name
			return fmt.Sprintf("%v gave other records for checkpoint %s", &r.graph.Nodes[d.Node], name)
		}
	}
	return ""
}

// covers reports whether restoring the quarantine of one used checkpoint also restores that of another, b. Of two equal ones, the first covers
// the second. The result is false if a checkpoint after b is computed, whose seal takes the quarantine from b's stage,
// and if b has no grain.
func (r *Reuse) covers(a, b int, n *needs) bool {
	outer, inner := r.Used[a].Quarantine, r.Used[b].Quarantine
	if len(outer) < len(inner) || len(outer) == len(inner) && a >= b {
		return false
	}
	for _, s := range r.stages {
		if s.Seals && (s.Root == b && s.Grain == "" || n.stages[s.ID] && r.before[s.Root].outputs[b]) {
			return false
		}
	}
	for _, p := range outer { // both are in the order of stages and tasks
		if len(inner) > 0 && p == inner[0] {
			inner = inner[1:]
		}
	}
	return len(inner) == 0
}

func (r *Reuse) whyVolatile(s *plan.Stage) string {
	switch g := r.graph; {
	case g.Earlier != nil && slices.Contains(g.Earlier.Unversioned, s.Root):
		return g.Nodes[s.Root].String() + " has no versions"
	case s.OrderDependent:
		return fmt.Sprintf("stage %d is order-dependent", s.ID)
	}
	return ""
}

// Before returns the stages that compute a checkpoint, directly or not.
func (r *Reuse) Before(checkpoint int) (stages []int) {
	for i := 0; r.before[checkpoint] != nil && i < len(r.stages); i++ {
		if r.before[checkpoint].stages[i] {
			stages = append(stages, i)
		}
	}
	return stages
}

// Volatile returns why the pieces of a checkpoint can't be used one by one, or "" if they can.
func (r *Reuse) Volatile(checkpoint int) string {
	for _, i := range r.Before(checkpoint) {
		s := r.stages[i]
		s.OrderDependent = s.OrderDependent && !r.storesAnswers(&s, checkpoint)
		if why := r.whyVolatile(&s); why != "" {
			return why
		}
	}
	return ""
}

// storesAnswers reports whether a stage passes records through a program, and writes nothing but a checkpoint. The program may answer differently
// in another run, but each piece has the answers to its own input, so pieces of two runs fit together.
func (r *Reuse) storesAnswers(s *plan.Stage, checkpoint int) bool {
	answers := false
	for _, id := range s.Nodes[1:] {
		n := &r.graph.Nodes[id]
		if len(n.Sides) > 0 && !n.Enumerates() { // all pieces must have seen a side input in the same order
			return false
		}
		answers = answers || n.Order == plan.Varies
	}
	return answers && s.Grain != "" && slices.Equal(s.Outputs, []int{checkpoint})
}

// Layout identifies how the stages before a checkpoint divide its records among the pieces. It does not depend on the numbers of nodes and
// stages, which change with other parts of the job. It does depend on the rules, because another sample gives a sort other bounds.
func (r *Reuse) Layout(checkpoint int) string {
	n, h := r.before[checkpoint], sha256.New()
	if r.rulesID != "" {
		fmt.Fprintln(h, "rules", r.rulesID)
	}
	rank := map[int]int{}
	for i, id := range r.graph.Ancestors(checkpoint) {
		rank[id] = i + 1
	}
	for _, i := range r.Before(checkpoint) {
		s := &r.stages[i]
		fmt.Fprintln(h, "stage", rank[s.Root], s.Sampled, s.Partitions)
		if s.Grain != "" {
			fmt.Fprintln(h, "grain", s.Grain)
		}
		for k, out := range s.Outputs {
			if n.outputs[out] {
				fmt.Fprintln(h, "writes", rank[out], s.OutputPartitions[k])
			}
		}
		for _, c := range s.If {
			fmt.Fprintln(h, "if", rank[c.Exchange], c.Small)
			if c.Bytes > 0 {
				fmt.Fprintln(h, "up to", c.Bytes)
			}
		}
		if s.JoinTree != nil {
			fmt.Fprintln(h, "tree", s.JoinTree)
		}
		for _, t := range s.Transfers {
			if rank[t.To] > 0 {
				fmt.Fprintln(h, "transfer", rank[t.From], rank[t.To], s.TransferBytes)
			}
		}
	}
	return hex.EncodeToString(h.Sum(nil)[:8])
}

// Notes tells people what a job does with the checkpoints and outputs of earlier runs. These notes follow plan.ListingNotes.
func Notes(g *plan.Graph, r *Reuse) (notes []string) {
	if g.Earlier == nil {
		return nil
	}
	for _, sink := range g.Published() {
		for _, i := range r.Before(sink) {
			if why := r.whyVolatile(&r.stages[i]); why != "" && !r.Skipped[i] {
				notes = append(notes, fmt.Sprintf("the other outputs may disagree with %s: %s, and runs again", g.Nodes[sink].Sink.Path, why))
				break
			}
		}
	}
	for i := range r.stages {
		c := r.stages[i].Root
		stored := g.StoredOf(c)
		if !r.stages[i].Seals || stored == nil || stored.Note == "" {
			continue
		}
		note := "checkpoint " + g.Nodes[c].Checkpoint.Name
		switch {
		case r.Used[c] != nil:
			note += " is used: " + stored.Note
		case r.Skipped[i]:
			note += " is not needed"
		case r.Refused[c] != "":
			note += " is computed again: " + r.Refused[c]
		default:
			note += " is computed: " + stored.Note
		}
		notes = append(notes, note)
	}
	return notes
}
