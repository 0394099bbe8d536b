package table

import (
	"hash/maphash"
	"maps"
	"math/bits"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/plan"
	"fletch/format/internal/input"
	"fletch/format/internal/parquet"
	"fletch/format/internal/tablescan"
)

const (
	// keyOverhead is about what an entry of a Go map takes besides the bytes of its key.
	keyOverhead = 80
	// minKeyBytes is the memory for deleted keys if the task's share is tiny.
	minKeyBytes = 1 << 20
	// maxFilterBytes suffices for the rows of a large split.
	maxFilterBytes = 8 << 20
)

// antiJoin marks the rows of some targets whose keys are in equality deletes. It holds as many deleted keys as fit into a quarter of the task's
// share, reads the key columns of the targets, and repeats that until the deletes end. So it needs no spill files.
//
// Many deletes mostly concern other tasks. So the first pass that is not the last one also makes a Bloom filter of the targets' keys, and only
// keys that pass it are held afterwards.
type antiJoin struct {
	*reader
	spec    tablescan.Spec
	ranges  []plan.FileRange
	byRange map[plan.FileRange]*target

	keys   map[string]int64 // the greatest sequence number that deletes each
	bytes  int              // of keys
	memory *input.Hold
	filter keyFilter
	key    []byte
}

// applyEquality reads the targets' equality deletes.
func (r *reader) applyEquality(targets []*target) error {
	shared := sharing(targets)
	for _, number := range slices.Sorted(maps.Keys(shared)) {
		if d := r.layout.Deletes[number]; d.Keys != nil {
			if err := r.antiJoin(d, shared[number]); err != nil {
				return err
			}
		}
	}
	return nil
}

func (r *reader) antiJoin(d *Deletes, targets []*target) error {
	var files deleteFiles
	if err := files.add(r.layout.Store, d.Files, oldest(targets)+1); err != nil {
		return err
	}
	keys, columns, err := keyColumns(d.Keys)
	if err != nil {
		return err
	}
	schema := r.layout.Schema
	schema.Fields = keys
	j := &antiJoin{
		reader: r, spec: tablescan.Spec{Records: arrow.NewSchema(columns, nil), Project: schema.project},
		byRange: map[plan.FileRange]*target{}, keys: map[string]int64{}, memory: input.NewHold(r.env.Task),
	}
	defer j.memory.Release()
	for _, t := range targets {
		in := t.in
		in.Plain = true // so it is not the range that the task has announced, whose prefetched bytes are for the records
		j.ranges, j.byRange[in] = append(j.ranges, in), t
	}
	if err := r.each(tablescan.Spec{Records: j.spec.Records, Project: schema.projectKeys}, files.ranges, func(in tablescan.Reader, rec arrow.Record) error {
		return j.add(rec, files.sequences[in.Range().Path])
	}); err != nil || len(j.keys) == 0 {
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
func (j *antiJoin) add(rec arrow.Record, sequence int64) error {
	appendKey := keysOf(rec.Columns()...)
	most := max(int(j.env.Share()/4), minKeyBytes)
	if j.filter.words == nil { // a pass costs less than a large map
		most = min(most, maxFilterBytes)
	}
	for row := range int(rec.NumRows()) {
		if j.key = appendKey(j.key[:0], row); !j.filter.mayHave(j.key) {
			continue
		}
		was, known := j.keys[string(j.key)]
		if !known {
			j.bytes += len(j.key) + keyOverhead
		}
		if !known || was < sequence {
			j.keys[string(j.key)] = sequence
		}
		if j.bytes >= most {
			if err := j.pass(j.filter.words == nil); err != nil {
				return err
			}
		}
	}
	return j.account()
}

func (j *antiJoin) account() error {
	return j.memory.Await(j.memory.Grow(j.bytes+8*len(j.filter.words)), "to apply equality deletes")
}

// pass marks the rows that have one of the keys, and forgets these.
func (j *antiJoin) pass(makeFilter bool) error {
	if makeFilter {
		j.filter = keyFilter{make([]uint64, min(max(j.env.Share()/16, minKeyBytes/4), maxFilterBytes)/8), maphash.MakeSeed()}
	}
	if err := j.account(); err != nil {
		return err
	}
	err := j.each(j.spec, j.ranges, func(in tablescan.Reader, rec arrow.Record) error {
		t, appendKey := j.byRange[in.Range()], keysOf(rec.Columns()...)
		for row := range int(rec.NumRows()) {
			if j.key = appendKey(j.key[:0], row); makeFilter {
				j.filter.add(j.key)
			}
			if sequence, deleted := j.keys[string(j.key)]; deleted && sequence > t.Sequence {
				_, position := in.Place(row)
				if err := t.deleted.add(position); err != nil {
					return err
				}
			}
		}
		return nil
	})
	clear(j.keys)
	j.bytes = 0
	return err
}

// keyFilter is a Bloom filter that has all bits of a key in one word. The zero value may have any key.
type keyFilter struct {
	words []uint64
	seed  maphash.Seed
}

func (f *keyFilter) place(key []byte) (word, mask uint64) {
	h := maphash.Bytes(f.seed, key)
	word, _ = bits.Mul64(h, uint64(len(f.words)))
	return word, 1<<(h&63) | 1<<(h>>6&63) | 1<<(h>>12&63)
}

func (f *keyFilter) add(key []byte) {
	word, mask := f.place(key)
	f.words[word] |= mask
}

func (f *keyFilter) mayHave(key []byte) bool {
	if f.words == nil {
		return true
	}
	word, mask := f.place(key)
	return f.words[word]&mask == mask
}
