package table

import (
	"encoding/binary"
	"fmt"
	"maps"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/format/internal/input"
	"fletch/format/internal/parquet"
	"fletch/format/internal/tablescan"
	"fletch/internal/base/plan"
)

const (
	// minKeyBytes is the memory for deleted keys if the task's share is tiny.
	minKeyBytes = 1 << 20
	// maxFilterBytes suffices for the rows of a large split.
	maxFilterBytes = 8 << 20
	// manyPasses is the number of passes that is worth a warning.
	manyPasses = 16
)

// antiJoin marks the rows of some targets whose keys are in equality deletes. It holds as many deleted keys as fit into a quarter of the task's
// share, reads the key columns of the targets, and repeats that until the deletes end. So it needs no spill files.
//
// Many deletes mostly concern other tasks. So the first pass that is not the last one also makes a Bloom filter of the targets' keys, and only
// keys that pass it are held afterwards.
//
// One join serves all Deletes that have the same key columns, so that the files of many small partitions are prefetched together. Each key
// begins with the number of its Deletes in the layout.
type antiJoin struct {
	*reader
	columns []*Field
	deletes deleteFiles
	ranges  []plan.FileRange
	probes  map[plan.FileRange]*keyProbe

	spec   tablescan.Spec
	keys   keySet
	filter keyFilter
	memory *input.Hold
	passes int
	key    []byte
}

// keyProbe is a target with the numbers of those of its Deletes that a join serves.
type keyProbe struct {
	*target
	numbers []int
}

// applyEquality reads the targets' equality deletes.
func (r *reader) applyEquality(targets []*target) error {
	shared, joins := sharing(targets), map[string]*antiJoin{}
	for _, number := range slices.Sorted(maps.Keys(shared)) {
		d, ids := r.layout.Deletes[number], ""
		if Walk(d.Keys, func(f *Field) { ids += fmt.Sprintln(f.ID) }); ids == "" {
			continue
		}
		if joins[ids] == nil {
			joins[ids] = &antiJoin{reader: r, columns: d.Keys, probes: map[plan.FileRange]*keyProbe{}, memory: input.NewHold(r.env.Task)}
		}
		if err := joins[ids].serve(number, shared[number]); err != nil {
			return err
		}
	}
	for _, ids := range slices.Sorted(maps.Keys(joins)) {
		if err := joins[ids].run(); err != nil {
			return err
		}
		delete(joins, ids) // with its keys
	}
	return nil
}

// serve adds one of the layout's Deletes.
func (j *antiJoin) serve(number int, targets []*target) error {
	for _, t := range targets {
		in := t.in
		in.Plain = true // so it is not the range that the task has announced, whose prefetched bytes are for the records
		if j.probes[in] == nil {
			j.ranges, j.probes[in] = append(j.ranges, in), &keyProbe{target: t}
		}
		j.probes[in].numbers = append(j.probes[in].numbers, number)
	}
	return j.deletes.add(j.layout.Store, number, j.layout.Deletes[number].Files, oldest(targets)+1)
}

func (j *antiJoin) run() error {
	defer j.memory.Release()
	keys, columns, err := keyColumns(j.columns)
	if err != nil {
		return err
	}
	schema := j.layout.Schema
	schema.Fields = keys
	j.spec = tablescan.Spec{Records: arrow.NewSchema(columns, nil), Project: schema.project}
	if err := j.each(tablescan.Spec{Records: j.spec.Records, Project: schema.projectKeys}, j.deletes.ranges, func(in tablescan.Reader, rec arrow.Record) error {
		for number, sequence := range j.deletes.sequences[in.Range().Path] {
			if err := j.add(rec, number, sequence); err != nil {
				return err
			}
		}
		return nil
	}); err != nil || j.keys.len == 0 {
		return err
	}
	return j.pass(false)
}

// projectKeys is project for a file of equality deletes. A default in place of a missing key would delete the wrong rows.
func (s Schema) projectKeys(in plan.FileRange, f *parquet.Footer) (*parquet.Node, error) {
	root, err := s.project(in, f)
	if err == nil && hasConstant(root) {
		err = Errorf("the file should have equality deletes, but lacks a column of their key: the table is damaged")
	}
	return root, err
}

func hasConstant(n *parquet.Node) bool {
	return n.Constant != nil || slices.ContainsFunc(n.Children, hasConstant)
}

// add adds a batch of deleted keys.
func (j *antiJoin) add(rec arrow.Record, number int, sequence int64) error {
	appendKey := keysOf(rec.Columns()...)
	most := min(max(int(j.env.Share()/4), minKeyBytes), maxKeySetBytes)
	for row := range int(rec.NumRows()) {
		j.key = appendKey(binary.AppendUvarint(j.key[:0], uint64(number)), row)
		if hash := hashOf(j.key); j.filter.mayHave(hash) {
			j.keys.add(j.key, hash, sequence)
		}
		if size := j.keys.bytes(); size >= most || size >= maxFilterBytes && j.filter == nil { // a pass costs less than a large set
			if err := j.pass(j.filter == nil); err != nil {
				return err
			}
		}
	}
	return j.account()
}

func (j *antiJoin) account() error {
	return j.memory.Await(j.memory.Grow(j.keys.bytes()+8*len(j.filter)), "to apply equality deletes")
}

// pass marks the rows that have one of the keys, and forgets these.
func (j *antiJoin) pass(makeFilter bool) error {
	if makeFilter {
		j.filter = make(keyFilter, min(max(j.env.Share()/16, minKeyBytes/4), maxFilterBytes)/8)
	}
	if j.passes++; j.passes == manyPasses {
		j.env.Warn("the table's equality deletes take many passes, because they don't fit into a task's memory: " +
			"if that is slow, give more with --memory, or compact the table")
	}
	if err := j.account(); err != nil {
		return err
	}
	defer func() { j.keys = keySet{} }()
	return j.each(j.spec, j.ranges, func(in tablescan.Reader, rec arrow.Record) error {
		p, appendKey := j.probes[in.Range()], keysOf(rec.Columns()...)
		for _, number := range p.numbers {
			for row := range int(rec.NumRows()) {
				j.key = appendKey(binary.AppendUvarint(j.key[:0], uint64(number)), row)
				hash := hashOf(j.key)
				if makeFilter {
					j.filter.add(hash)
				}
				if !j.keys.deletes(j.key, hash, p.Sequence) {
					continue
				}
				_, position := in.Place(row)
				if err := p.deleted.add(position); err != nil {
					return err
				}
			}
		}
		return nil
	})
}
