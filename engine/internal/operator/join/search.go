package join

import (
	"reflect"

	"fletch/engine/exec"
	"fletch/internal/base/data/layout"
)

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

// pausedVectors is how many vectors skip a test that has dropped few records.
const pausedVectors = 32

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
		p.unfiltered = pausedVectors
	}
	return numbers, p.unfiltered == 0
}

// findHashed is find for a hash table.
func (p *prober) findHashed(recs layout.Values, rows int) (n int) {
	if p.entries.Covers(recs.First) {
		return p.searchEntries(recs, rows)
	}
	numbers, ok := p.preselect(recs, rows)
	if !ok {
		p.encodeKeys(recs, rows)
		if numbers, ok = p.sift(); !ok {
			return p.search(rows)
		}
	}
	if len(numbers) == 0 {
		return 0
	}
	if p.gathered == nil {
		p.gathered = p.in.Type.Make(exec.VectorRows).First
	}
	p.in.Type.Gather(p.gathered, recs, numbers)
	p.encodeKeys(p.in.Type.Values(p.gathered), len(numbers))
	n = p.search(len(numbers))
	for i, number := range p.numbers[:n] {
		p.numbers[i] = numbers[number]
	}
	p.in.Type.Clear(p.gathered, len(numbers))
	return n
}

// encodeKeys stores the keys of records in p.vector.
func (p *prober) encodeKeys(recs layout.Values, rows int) {
	keys := p.integers[:rows]
	if p.in.IntegerKind != reflect.Invalid {
		p.in.Integers(keys, recs.First)
		normaliseIntegers(&p.vector, keys)
	} else {
		p.keyer.Normalise(&p.vector, recs.First, rows)
	}
}

// sift is preselect by the table's filter, for the keys in p.vector.
func (p *prober) sift() ([]int32, bool) {
	if p.unsifted = max(p.unsifted-1, 0); p.unsifted > 0 || p.filter == nil {
		return nil, false
	}
	numbers := p.filter.find(&p.vector, p.candidates[:])
	if len(numbers) > len(p.vector.Words)/3 { // these keys are encoded twice
		p.unsifted = pausedVectors
	}
	return numbers, p.unsifted == 0
}

// search looks for the keys in p.vector in the hash table.
func (p *prober) search(rows int) (n int) {
	p.hashed.Find(&p.vector, p.at[:], p.found[:])
	for i := range rows {
		p.hits[i] = p.foundGroup(i)
	}
	return p.keepFound(rows)
}

// searchEntries is search for the strings of a dictionary.
func (p *prober) searchEntries(recs layout.Values, rows int) int {
	missed := p.entries.Find(recs, p.hits[:rows], &p.vector)
	p.hashed.Find(&p.vector, p.at[:], p.found[:])
	for k, i := range missed {
		p.hits[i] = p.foundGroup(k)
	}
	p.entries.Learn(p.hits[:rows])
	return p.keepFound(rows)
}

// foundGroup returns the group of a key of the last search, or noGroup.
func (p *prober) foundGroup(i int) uint32 {
	if !p.found[i] {
		return noGroup
	}
	return *(*uint32)(p.hashed.Accs().At(int(p.at[i])))
}

// keepFound takes a group for each record in hits, and keeps those of the records that have a match.
func (p *prober) keepFound(rows int) (n int) {
	for i, group := range p.hits[:rows] {
		// A key that only rows without a value have is in the table, but its group is empty.
		if group != noGroup && (p.present == nil || p.present[group]) {
			p.numbers[n], p.hits[n] = int32(i), group
			n++
		}
	}
	return n
}
