package join

import (
	"unsafe"

	"fletch/engine/exec"
	"fletch/engine/internal/hashtable"
	"fletch/engine/internal/operator/keyed"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/layout"
)

// prober joins records that stream with the table of the other input.
type prober struct {
	*joinTable
	task    *exec.Task
	join    *Operator
	in      *keyed.Side // of the records that stream
	keyer   *keyed.Keyer
	entries *keyed.EntryCache // of groups; may be nil
	keyNode int               // which is to blame if a key can't be encoded
	out     *exec.Output
	hashed  hashtable.Table // a copy of table
	matched []bool          // by group, or with a residual condition by row; nil if no result depends on it
	pending int             // how many of these have no match so far

	residual func(left, right unsafe.Pointer) bool // Operator.Residual

	unfiltered int // how many more vectors skip the sets, because these have dropped few records
	unsifted   int // likewise for the filter

	decoders []*batch.RowDecoder // of batches
	decoded  unsafe.Pointer      // one of their records
	views    []string            // see loadColumns
	copied   unsafe.Pointer      // see copyOf; nil if no record that streams needs a copy

	// Of the current vector:
	vector     batch.Vector
	integers   [exec.VectorRows]int64
	at         [exec.VectorRows]uint32
	found      [exec.VectorRows]bool
	numbers    [exec.VectorRows]int32  // of the records with a match
	hits       [exec.VectorRows]uint32 // their groups, or rows
	candidates [exec.VectorRows]int32  // the numbers of the records in gathered
	gathered   unsafe.Pointer
	loaded     byte // see load
}

func (j *Operator) newProber(t *exec.Task, table *joinTable, out *exec.Output) (*prober, error) {
	in, build := j.In[1-table.side], j.In[table.side].Type
	p := &prober{joinTable: table, task: t, join: j, in: in, keyer: in.NewCompactKeyer(), keyNode: j.Node, out: out, decoded: build.Make(1).First, pending: table.groups}
	if table.table != nil {
		p.hashed = *table.table
	}
	if j.Residual != nil {
		p.residual, p.pending = j.Residual, len(table.group)
	}
	if j.marks(table.side) {
		p.matched = make([]bool, p.pending)
	}
	if table.starts != nil && in.Type.Clone != nil {
		p.copied = in.Type.Make(1).First
	}
	for _, rec := range table.batches {
		d := build.Codec().NewDecoder()
		if err := d.Reset(rec); err != nil {
			return nil, err
		}
		p.decoders = append(p.decoders, d)
	}
	return p, nil
}

// probe joins a vector of records. It returns false if no more are wanted.
func (p *prober) probe(v exec.Vector) bool {
	j, side := p.join, 1-p.side
	p.task.Enter(p.keyNode)
	n := p.find(v)
	p.task.Enter(j.Node)
	if j.Residual != nil {
		return p.probeResidual(v, n)
	}
	for i := 0; i < n && p.matched != nil; i++ {
		if group := p.hits[i]; !p.matched[group] {
			p.matched[group] = true
			p.pending--
		}
	}
	if j.marks(side) && !p.emitStreamed(v, n) {
		return false
	}
	return (!j.Pairs || p.emitPairs(v, n)) && p.out.Flush()
}

// settled reports whether further records can't change the results.
func (p *prober) settled() bool {
	return !p.join.marks(1-p.side) && (p.groups == 0 || !p.join.Pairs && p.matched != nil && p.pending == 0)
}

// emitStreamed emits the results that records of the vector make by themselves. The given number of them have a match.
func (p *prober) emitStreamed(v exec.Vector, n int) bool {
	side, recs, numbers := 1-p.side, p.in.Type.Values(v.First), p.numbers[:n]
	if !p.join.Alone[side] {
		return p.out.Select(v, numbers)
	}
	for i, row := range v.Rows {
		if len(numbers) > 0 && int(numbers[0]) == i {
			numbers = numbers[1:]
		} else if !p.emit(recs.At(i), nil, row) {
			return false
		}
	}
	return true
}

// emitPairs emits the pairs of the n records of the vector that have a match.
func (p *prober) emitPairs(v exec.Vector, n int) bool {
	if p.starts == nil {
		return p.emitEach(v, p.numbers[:n], p.hits[:n])
	}
	var ends, places [exec.VectorRows]uint32
	var numbers [exec.VectorRows]int32
	for i, group := range p.hits[:n] {
		p.hits[i], ends[i] = p.starts[group], p.starts[group+1]
	}
	pairs := 0
	for i, number := range p.numbers[:n] {
		for place := p.hits[i]; place < ends[i]; place++ {
			numbers[pairs], places[pairs] = number, place
			if pairs++; pairs < len(places) {
				continue
			}
			if pairs = 0; !p.emitEach(v, numbers[:], places[:]) {
				return false
			}
		}
	}
	return p.emitEach(v, numbers[:pairs], places[:pairs])
}

// emitEach emits the pairs of some records of the vector with those at some places of members.
func (p *prober) emitEach(v exec.Vector, numbers []int32, places []uint32) bool {
	recs := p.in.Type.Values(v.First)
	p.load(places)
	if p.copied != nil {
		return p.emitShared(v, numbers, places)
	}
	if p.places == nil && p.join.Moves != nil {
		return p.emitCopies(v, numbers, places)
	}
	if p.places == nil {
		return p.emitDecoded(v, numbers, places)
	}
	for i, number := range numbers {
		p.loadColumns(places, i)
		if !p.emit(recs.At(int(number)), p.record(places[i]), v.Rows[number]) {
			return false
		}
	}
	return true
}

// emitShared is the loop of emitEach if a record that streams may be in several pairs, each of which may change it.
func (p *prober) emitShared(v exec.Vector, numbers []int32, rows []uint32) bool {
	for i, number := range numbers {
		streamed := p.in.Type.Values(v.First).At(int(number))
		if isLast := i+1 < len(numbers) && numbers[i+1] != number; !isLast {
			streamed = p.copyOf(streamed)
		}
		p.loadColumns(rows, i)
		if !p.emit(streamed, p.record(rows[i]), v.Rows[number]) {
			return false
		}
	}
	return true
}

// copyOf returns a record that streams for one of its pairs. The result is valid until the next call.
func (p *prober) copyOf(streamed unsafe.Pointer) unsafe.Pointer {
	if p.copied == nil {
		return streamed
	}
	p.in.Type.Copy(p.copied, streamed)
	p.in.Type.Clone(p.copied)
	return p.copied
}

// emitDecoded is the loop of emitEach if no record has to be decoded, as is usual.
func (p *prober) emitDecoded(v exec.Vector, numbers []int32, rows []uint32) bool {
	recs, t, out := p.in.Type.Values(v.First), p.task, p.out
	for i, number := range numbers {
		left, right := recs.At(int(number)), p.recs.At(int(rows[i]))
		if p.side == leftSide {
			left, right = right, left
		}
		t.Advance()
		t.SetRow(int(v.Rows[number]))
		p.join.Result(out.Next(), left, right)
		if !out.Added(v.Rows[number]) {
			return false
		}
	}
	return true
}

// emitCopies is emitDecoded for results that only consist of the two records.
func (p *prober) emitCopies(v exec.Vector, numbers []int32, rows []uint32) bool {
	var origins [exec.VectorRows]int32
	for i, number := range numbers {
		origins[i] = v.Rows[number]
	}
	streamed, moves := p.in.Type.Values(v.First), p.join.Moves
	return p.out.Fill(origins[:len(numbers)], func(dst layout.Values, from, to int) {
		for side := range moves {
			if side == p.side {
				layout.Gather(&moves[side], dst, p.recs, rows[from:to])
			} else {
				layout.Gather(&moves[side], dst, streamed, numbers[from:to])
			}
		}
	})
}

// load replaces places in members by their rows, and brings their records into the processor's cache. Both are
// scattered over memory. Each of the two has its own loop, in which the cache misses of the vector overlap.
func (p *prober) load(hits []uint32) {
	for i := 0; i < len(hits) && p.members != nil; i++ {
		hits[i] = p.members[hits[i]]
	}
	if recs := p.recs; recs.Stride > 0 {
		sum := byte(0)
		for _, row := range hits {
			sum += *(*byte)(recs.At(int(row))) + *(*byte)(unsafe.Add(recs.At(int(row)), recs.Stride-1))
		}
		p.loaded = sum
		p.loadTexts(hits)
	}
}

// cachedRows is the size of a table whose keys and strings stay in the processor's cache by themselves.
const cachedRows = 16 << 10

// loadTexts is load for the strings of the records, which later operators are likely to read.
func (p *prober) loadTexts(rows []uint32) {
	if p.rows < cachedRows {
		return
	}
	var texts [exec.VectorRows]string
	for _, offset := range p.join.In[p.side].Type.Texts() {
		for i, row := range rows {
			texts[i] = *(*string)(unsafe.Add(p.recs.At(int(row)), offset))
		}
		hashtable.Warm(texts[:len(rows)])
	}
}

// loadColumns is load for a table that has batches. It precedes the decoding of each of the rows, and loads a few at a
// time, because a row has many cache lines.
func (p *prober) loadColumns(rows []uint32, next int) {
	const step = 16
	if p.places == nil || next%step != 0 {
		return
	}
	p.views = p.views[:0]
	for _, row := range rows[next:min(next+step, len(rows))] {
		id := p.places[row]
		p.views = p.locators[id.record].Append(p.views, int(id.row), int(id.row)+1)
	}
	hashtable.Warm(p.views)
}

// record returns a record of the table. It is valid until the next call.
func (p *prober) record(row uint32) unsafe.Pointer {
	if p.places == nil {
		return p.recs.At(int(row))
	}
	return p.decode(p.places[row])
}

func (p *prober) decode(id tableRow) unsafe.Pointer {
	p.decoders[id.record].Read(p.decoded, int(id.row), 1)
	return p.decoded
}

// emit emits the result of a record that streams and one of the table, of which one may be nil.
func (p *prober) emit(streamed, held unsafe.Pointer, row int32) bool {
	p.task.Advance()
	left, right := streamed, held
	if p.side == leftSide {
		left, right = held, streamed
	}
	if p.join.Result == nil {
		return p.out.Add(left, row)
	}
	p.task.SetRow(int(row))
	p.join.Result(p.out.Next(), left, right)
	return p.out.Added(row)
}

// finish emits the results that the records of the table make by themselves.
func (p *prober) finish() {
	p.task.Enter(p.join.Node)
	for row, group := range p.group {
		p.task.MaybeYield()
		if p.join.Residual != nil {
			group = uint32(row)
		}
		matched := group != noGroup && p.matched[group]
		if matched != p.join.Alone[p.side] && !p.emit(nil, p.record(uint32(row)), -1) {
			return
		}
	}
	p.out.Flush()
}
