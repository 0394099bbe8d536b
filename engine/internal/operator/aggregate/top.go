package aggregate

import (
	"bytes"
	"encoding/binary"
	"slices"
	"strings"
	"unsafe"

	"fletch/engine/exec"
	"fletch/engine/internal/hashtable"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/layout"
)

// If a TopN takes the results, the keys are not sorted. One pass finds those that it would keep, and only these are fed to it.

// MaxTop is the most results for which that is done. There are twice as many candidates, each with a copy of its keys.
const MaxTop = 16 << 10

// mayFinishTwice reports whether results may be made in advance, to see which are needed. That rules out an
// accumulator that the job's Finish could change, and runs in which each failure has to be found.
func (g *aggregator) mayFinishTwice() bool {
	_, immutable := batch.Texts(g.keyed.Acc)
	return immutable && g.task.MaxFailed == 0 && !g.task.Check
}

// selects reports whether feedTop applies. That first makes a result without its key.
func (g *aggregator) selects(top *exec.Top) bool {
	if !g.mayFinishTwice() || g.keyed.FinishNeedsKey {
		return false
	}
	return top != nil && top.N > 0 && top.N <= MaxTop && (top.Cutoff != nil || top.N <= g.table.Len()/4)
}

// selection has the entries of a table that may be among the first n results.
type selection struct {
	*exec.Top
	candidates   []candidate
	cutoff       []byte // the key of the n-th candidate at the last trim
	scratch      []byte
	bytes, taken int64 // of the candidates, and from the share

	aggregates    int // how many of the first Fields are known before the key is decoded
	recs          layout.Values
	entries, open [exec.VectorRows]int32
	accs          [exec.VectorRows]unsafe.Pointer
}

// candidate is an entry. Its key is that of the order, followed by that of the table, which breaks ties as the order of the input would.
type candidate struct {
	key   []byte
	entry int
}

func (c candidate) size() int64 { return int64(cap(c.key)) + 2*int64(unsafe.Sizeof(c)) }

func (s *selection) trim() {
	slices.SortFunc(s.candidates, func(a, b candidate) int { return bytes.Compare(a.key, b.key) })
	if len(s.candidates) < s.N {
		return
	}
	for _, c := range s.candidates[s.N:] {
		s.bytes -= c.size()
	}
	clear(s.candidates[s.N:])
	s.candidates, s.cutoff = s.candidates[:s.N], s.candidates[s.N-1].key
}

// feedTop feeds the results that a TopN keeps, in its order. It returns false, and feeds none, if it is refused memory.
func (g *aggregator) feedTop(top *exec.Top, out *results) bool {
	entries := g.table.Compact()
	s := &selection{Top: top, cutoff: top.Cutoff, recs: g.keyed.Out.Make(exec.VectorRows)}
	defer func() { g.task.Share.Give(s.taken) }()
	for s.aggregates < len(top.Fields) && !slices.ContainsFunc(g.keyed.OutKey, top.Fields[s.aggregates].Overlaps) {
		s.aggregates++
	}
	for from := 0; from < entries.Len(); from += exec.VectorRows {
		g.task.EnterMany(g.keyed.Node)
		g.considerVector(s, &entries, from, out.keys)
		if s.bytes > s.taken && !g.task.Share.Take(s.bytes-s.taken) {
			return false
		}
		s.taken = max(s.taken, s.bytes)
	}
	s.trim()
	for _, c := range s.candidates {
		if !out.add([]string{strings.Clone(entries.Key(c.entry))}, []unsafe.Pointer{entries.Acc(c.entry)}) {
			break
		}
	}
	return true
}

// considerVector considers the entries from one on. It decodes only the keys of those that their aggregates don't rule out.
func (g *aggregator) considerVector(s *selection, entries *hashtable.Entries, from int, decoder *KeyDecoder) {
	x := g.keyed
	numbers := exec.Numbers(s.entries[:min(exec.VectorRows, entries.Len()-from)])
	x.Out.Clear(s.recs.First, len(numbers))
	for i := range numbers {
		g.task.Advance()
		x.Finish(s.recs.At(i), entries.Acc(from+i))
	}
	if s.cutoff != nil {
		numbers = exec.Narrow(s.Fields[:s.aggregates], s.recs, numbers, s.cutoff)
	}
	keys := entries.Pick(g.keys[:], from, numbers) // an order's function may keep them
	for i, number := range numbers {
		s.accs[i] = entries.Acc(from + int(number))
		if i < int(number) {
			x.Out.Copy(s.recs.At(i), s.recs.At(int(number)))
		}
	}
	decoder.Decode(keys, s.accs[:], s.recs.First)
	open := exec.Numbers(s.open[:len(keys)])
	if s.cutoff != nil {
		open = exec.Narrow(s.Fields, s.recs, open, s.cutoff)
	}
	for _, i := range open {
		g.consider(s, s.recs.At(int(i)), keys[i], from+int(numbers[i]))
	}
}

// consider makes a result a candidate unless it comes after the cutoff.
func (g *aggregator) consider(s *selection, result unsafe.Pointer, key string, entry int) {
	var within bool
	if s.scratch, within = s.KeyUpTo(s.scratch[:0], result, s.cutoff); !within {
		return
	}
	if !g.ordered {
		s.scratch = binary.BigEndian.AppendUint64(s.scratch, hashtable.Of(g.keyed.Node).Rank(uint64(exec.TextKey(key))))
	}
	if s.scratch = append(s.scratch, key...); s.cutoff == nil || bytes.Compare(s.scratch, s.cutoff) < 0 {
		c := candidate{bytes.Clone(s.scratch), entry}
		if s.candidates, s.bytes = append(s.candidates, c), s.bytes+c.size(); len(s.candidates) == 2*s.N {
			s.trim()
		}
	}
}
