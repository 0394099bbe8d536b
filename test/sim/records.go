package sim

import (
	"encoding/binary"
	"slices"

	"fletch/internal/base/plan"
)

// A record is a number. Operators don't change it. So a sink receives the records of the sources upstream, each as often as there are ways
// from the source to the sink. That is one right answer, however the job is run. What operators do choose is the order of records and their
// partitions, within what package plan says about them.
type record uint64

// idOf returns the ID by which masters know a record.
func idOf(r record) (id plan.RecordID) {
	binary.LittleEndian.PutUint64(id[:], uint64(r))
	return id
}

// content identifies a set of records, whatever their order.
type content struct {
	count int
	sum   uint64 // of the records' hashes
}

func contentOf(records []record) (c content) {
	for _, r := range records {
		c.sum += mix(uint64(r))
	}
	c.count = len(records)
	return c
}

func (c *content) join(o content) {
	c.count += o.count
	c.sum += o.sum
}

// mix is the finalizer of SplitMix64. It spreads a number over all bits.
func mix(x uint64) uint64 {
	x += 0x9e3779b97f4a7c15
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

// inOrder hashes records in their order.
func inOrder(h uint64, records []record) uint64 {
	for _, r := range records {
		h = mix(h ^ uint64(r))
	}
	return h
}

// blocks is what an attempt wrote to one exchange.
type blocks struct {
	partitions [][]record
	bounds     uint64 // determines where records were placed: a hash of the exchange's side inputs in their order
	folded     plan.Folded
}

// whole returns everything that producers wrote to an exchange: its content, and a hash in its order.
func whole(producers []*written, exchange int) (all content, order uint64) {
	for p := range producers[0].blocks[exchange].partitions {
		for _, w := range producers {
			records := w.blocks[exchange].partitions[p]
			all.join(contentOf(records))
			order = inOrder(order, records)
		}
	}
	return all, order
}

// partition returns one partition of what producers wrote to an exchange.
func partition(producers []*written, exchange int, run plan.Run) []record {
	var in [][]record
	for p := run.Lo; p < run.Hi; p++ {
		for _, w := range producers {
			in = append(in, w.blocks[exchange].partitions[p])
		}
	}
	return slices.Concat(in...)
}
