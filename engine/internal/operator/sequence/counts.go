package sequence

import (
	"slices"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/exec"
	"fletch/internal/base/data/gather"
)

// Count is what some tasks have written to one partition.
type Count struct {
	Partition int32
	Rows      int64
	Bytes     int64 // only the sum over all partitions has a meaning
}

// Counter counts the rows of an exchange.
type Counter struct {
	Exchange int        // the node whose rows are counted
	Node     int        // the exchange that gets the counts; the same stages write both
	Type     *exec.Type // of Count
}

// countPorts are the ports of a run's counters, by node.
type countPorts struct{ of map[int]exec.Port }

// Open is the writing side of the counts. It takes no records, because only the counted exchange knows their partitions.
func (c *Counter) Open(t *exec.Task, port exec.Port, _ int) exec.Stream {
	ports := exec.StateOf[countPorts](t.RunState())
	if ports.of == nil {
		ports.of = map[int]exec.Port{}
	}
	ports.of[c.Node] = port
	return exec.Stream{Consume: func(exec.Vector) bool { return false }}
}

// Watch makes the writing side of the counted exchange also write the counts.
func (c *Counter) Watch(exchange *exec.Operator) {
	write := exchange.Write
	exchange.Write = func(t *exec.Task, port exec.Port, partitions int) exec.Stream {
		if !slices.Contains(t.Stage().Outputs, c.Node) {
			return write(t, port, partitions)
		}
		counted := &countingPort{Port: port, counts: make([]Count, partitions)}
		s := write(t, counted, partitions)
		finish := s.Finish
		s.Finish = func() error {
			if err := finish(); err != nil {
				return err
			}
			return exec.WriteInner(t, c.Node, exec.StateOf[countPorts](t.RunState()).of[c.Node], c.Type, nonzero(counted.counts)...)
		}
		return s
	}
}

// Sum is the reading side of the counts. It emits one for each partition, so that later tasks need not read those of every writer.
func (c *Counter) Sum(t *exec.Task, src exec.Source, to exec.Stream) error {
	sums := make([]Count, t.Partitions(c.Exchange))
	if err := exec.Vectors(t, src, c.Type, func(first unsafe.Pointer, _, n int) bool {
		for _, count := range unsafe.Slice((*Count)(first), n) {
			sums[count.Partition].Rows += count.Rows
			sums[count.Partition].Bytes += count.Bytes
		}
		return true
	}); err != nil {
		return err
	}
	for _, sum := range nonzero(sums) {
		to.Consume(exec.NewVector(sum, 1))
	}
	return nil
}

// nonzero returns the counts that have rows, of a list that is indexed by partition.
func nonzero(counts []Count) (records []unsafe.Pointer) {
	for p := range counts {
		if counts[p].Rows > 0 {
			counts[p].Partition = int32(p)
			records = append(records, unsafe.Pointer(&counts[p]))
		}
	}
	return records
}

type countingPort struct {
	exec.Port
	counts []Count // by partition
}

func (p *countingPort) Write(rec arrow.Record, parts []uint32) error {
	rows := gather.NewSource(rec.Schema()) // one that is reused would keep the last batch in memory
	if err := rows.Reset(rec); err != nil {
		return err
	}
	for _, partition := range parts {
		p.counts[partition].Rows++
	}
	p.counts[parts[0]].Bytes += rows.RowBytes(0, len(parts))
	return p.Port.Write(rec, parts)
}

func (p *countingPort) Copies() bool { return exec.Copies(p.Port) }
