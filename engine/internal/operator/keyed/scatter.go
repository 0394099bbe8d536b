package keyed

import (
	"unsafe"

	"fletch/engine/exec"
	"fletch/internal/base/data/batch"
)

// Scatter returns the stream that sends records to the partitions of their keys' hashes, without combining them.
func Scatter(t *exec.Task, node int, port exec.Port, partitions int, in *Side) exec.Stream {
	s := NewScatterer(t, node, port, partitions, in)
	return exec.Collect(t, node, in.Type, s.Take, s.Finish)
}

// Scatterer is the part of Scatter that gets collected vectors.
type Scatterer struct {
	task       *exec.Task
	node       int
	partitions int
	keyer      *Keyer
	out        *exec.Batcher
	keys       batch.Vector
	seen       Frequent
}

// NewScatterer returns the scatterer for the port of a node.
func NewScatterer(t *exec.Task, node int, port exec.Port, partitions int, in *Side) *Scatterer {
	out := exec.NewBatcher(t, node, port, in.Type.Codec())
	return &Scatterer{task: t, node: node, partitions: partitions, keyer: in.NewKeyer(), out: out}
}

// Take sends n adjacent records.
func (s *Scatterer) Take(first unsafe.Pointer, n int) {
	s.keyer.Normalise(&s.keys, first, n)
	s.seen.Add(&s.keys)
	s.out.Partition(&s.keys, s.partitions)
	s.task.AbortOn(s.out.AddRows(first, n))
}

// Finish follows the last record.
func (s *Scatterer) Finish() error {
	ReportFrequent(s.task, s.node, &s.seen, s.keyer.Side.Fields, (*batch.RowKeyer).Clone)
	return s.out.Write()
}
