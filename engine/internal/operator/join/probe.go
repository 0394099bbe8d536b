package join

import (
	"reflect"
	"unsafe"

	"fletch/engine/batch"
	"fletch/engine/exec"
	"fletch/engine/exec/hashtable"
	"fletch/engine/internal/layout"
	"fletch/engine/internal/operator/keyed"
)

// prober joins records that stream with the table of the other input.
type prober struct {
	*joinTable
	task    *exec.Task
	join    *Operator
	in      *keyed.Side // of the records that stream
	keyer   *keyed.Keyer
	keyNode int // which is to blame if a key can't be encoded
	out     *exec.Output
	hashed  hashtable.Table // a copy of table
	matched []bool          // by group, or with a residual condition by row; nil if no result depends on it
	pending int             // how many of these have no match so far

	unfiltered int // how many more vectors skip the sets, because these have dropped few records

	decoders []*batch.RowDecoder // of batches
	decoded  unsafe.Pointer      // one of their records
	outKey   *layout.Layout      // nil unless the keys of results are normalised
	keyBytes []byte              // that these keys may point to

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
		p.pending = len(table.group)
	}
	if j.marks(table.side) {
		p.matched = make([]bool, p.pending)
	}
	if j.Keyed && !in.RowKeyer.Exact() {
		p.outKey = layout.Of(in.Fields[0].Type)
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

// find fills numbers and hits, and returns how many records have a match.
func (p *prober) find(v exec.Vector) (n int) {
	recs, keys := p.in.Type.Values(v.First), p.integers[:len(v.Rows)]
	if p.ranks != nil {
		p.in.Integers(keys, v.First)
		n = p.ranks.find(keys, p.numbers[:])
		if p.join.Pairs || p.join.Residual != nil || p.matched != nil {
			p.ranks.ranks(keys[:n], p.hits[:])
		}
	} else {
		n = p.findHashed(recs, len(keys))
	}
	for _, offset := range p.in.Valid {
		n = p.dropKeyless(recs.Field(offset), n)
	}
	return n
}

// dropKeyless keeps those of n matches whose records have a flag set, and returns their number.
func (p *prober) dropKeyless(flags layout.Values, n int) (kept int) {
	all := uint8(1)
	for _, number := range p.numbers[:n] {
		all &= *(*uint8)(flags.At(int(number)))
	}
	if all == 1 {
		return n
	}
	for i, number := range p.numbers[:n] {
		p.numbers[kept], p.hits[kept] = number, p.hits[i]
		kept += int(*(*uint8)(flags.At(int(number))))
	}
	return kept
}

// preselect returns the numbers of the first n records whose parts are in the table's sets. Testing a bit takes much less time than a search in
// a hash table. It returns false if that has not been done, or has dropped too few records.
func (p *prober) preselect(recs layout.Values, n int) ([]int32, bool) {
	if p.unfiltered = max(p.unfiltered-1, 0); p.unfiltered > 0 || len(p.sets) == 0 {
		return nil, false
	}
	numbers, keys := exec.Numbers(p.candidates[:n]), p.integers[:n]
	for part, set := range p.sets {
		if p.in.Parts[part].IsText() { // hashing it takes as long as the search
			break
		}
		p.in.IntegersOf(p.in.Parts[part], keys, recs.First)
		kept := 0
		for _, number := range numbers {
			numbers[kept] = number
			kept += int(set.Has(keys[number]))
		}
		numbers = numbers[:kept]
	}
	if len(numbers) > n/2 {
		p.unfiltered = 32
	}
	return numbers, p.unfiltered == 0
}

// findHashed is find for a hash table.
func (p *prober) findHashed(recs layout.Values, rows int) (n int) {
	numbers, ok := p.preselect(recs, rows)
	if !ok {
		return p.search(recs, rows)
	}
	if len(numbers) == 0 {
		return 0
	}
	if p.gathered == nil {
		p.gathered = p.in.Type.Make(exec.VectorRows).First
	}
	p.in.Type.Gather(p.gathered, recs, numbers)
	n = p.search(p.in.Type.Values(p.gathered), len(numbers))
	for i, number := range p.numbers[:n] {
		p.numbers[i] = numbers[number]
	}
	p.in.Type.Clear(p.gathered, len(numbers))
	return n
}

// search looks for records in the hash table.
func (p *prober) search(recs layout.Values, rows int) (n int) {
	keys := p.integers[:rows]
	if p.in.IntegerKind != reflect.Invalid {
		p.in.Integers(keys, recs.First)
		normaliseIntegers(&p.vector, keys)
	} else {
		p.keyer.Normalise(&p.vector, recs.First, rows)
	}
	p.hashed.Find(&p.vector, p.at[:], p.found[:])
	accs := p.hashed.Accs()
	for i, found := range p.found[:len(keys)] {
		if !found {
			continue
		}
		// A key that only rows without a value have is in the table, but its group is empty.
		if group := *(*uint32)(accs.At(int(p.at[i]))); p.present == nil || p.present[group] {
			p.numbers[n], p.hits[n] = int32(i), group
			n++
		}
	}
	return n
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
	recs, hits := p.in.Type.Values(v.First), p.hits[:n]
	if p.starts == nil {
		p.load(hits)
		for i, number := range p.numbers[:n] {
			if !p.emit(recs.At(int(number)), p.record(hits[i]), v.Rows[number]) {
				return false
			}
		}
		return true
	}
	for i, number := range p.numbers[:n] {
		for _, row := range p.members[p.starts[hits[i]]:p.starts[hits[i]+1]] {
			if !p.emit(recs.At(int(number)), p.record(row), v.Rows[number]) {
				return false
			}
		}
	}
	return true
}

// load replaces groups by their only rows, and brings their records into the processor's cache. Both are scattered over memory. Each of the two
// has its own loop, in which the cache misses of the vector overlap.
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

// cachedRows is the size of a table whose strings stay in the processor's cache by themselves.
const cachedRows = 16 << 10

// loadTexts is load for the strings of the records, which later operators are likely to read.
func (p *prober) loadTexts(rows []uint32) {
	if p.groups < cachedRows {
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
	if p.outKey != nil && left != nil && right != nil {
		p.normalise(p.out.Next())
	}
	return p.out.Added(row)
}

// normalise replaces the key of a result by the one that its bytes stand for.
func (p *prober) normalise(result unsafe.Pointer) {
	if cap(p.keyBytes) < exec.LargeBytes {
		p.keyBytes = make([]byte, 0, 16*exec.LargeBytes)
	}
	key := p.keyer.RowKeyer.Append(p.keyBytes, result)
	p.keyBytes = key[len(key):]
	p.outKey.Clear(result, 1)
	p.keyer.RowKeyer.DecodeAll([]string{unsafe.String(unsafe.SliceData(key), len(key))}, result, 0)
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
