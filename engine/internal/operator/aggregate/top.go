package aggregate

import (
	"bytes"
	"encoding/binary"
	"slices"
	"strings"
	"unsafe"

	"fletch/engine/batch"
	"fletch/engine/exec"
	"fletch/engine/exec/hashtable"
	"fletch/engine/internal/layout"
)

// If a TopN takes the results, the keys are not sorted. One pass finds those that it would keep, and only these are fed to it.

// maxTop limits the candidates, which no budget counts.
const maxTop = 2048

// selects reports whether feedTop applies. That finishes an accumulator twice, so one that the job's Finish could change is ruled out.
func (g *aggregator) selects(top *exec.Top) bool {
	_, immutable := batch.Texts(g.keyed.Acc)
	return top != nil && top.N > 0 && top.N <= min(maxTop, g.table.Len()/8) && immutable && g.task.MaxFailed == 0 && !g.task.Check
}

// selection has the entries of a table that may be among the first n results.
type selection struct {
	*exec.Top
	candidates []candidate
	cutoff     []byte // the key of the n-th candidate at the last trim
	scratch    []byte
}

// candidate is an entry. Its key is that of the order, followed by that of the table, which breaks ties as the order of the input would.
type candidate struct {
	key   []byte
	entry int
}

func (s *selection) trim() {
	slices.SortFunc(s.candidates, func(a, b candidate) int { return bytes.Compare(a.key, b.key) })
	s.candidates, s.cutoff = s.candidates[:s.N], s.candidates[s.N-1].key
}

// feedTop feeds the results that a TopN keeps, in its order.
func (g *aggregator) feedTop(top *exec.Top, out *results) {
	x, entries, s := g.keyed, g.table.Compact(), &selection{Top: top}
	recs := x.Out.Make(exec.VectorRows)
	var numbers [exec.VectorRows]int
	for from := 0; from < entries.Len(); from += exec.VectorRows {
		g.task.EnterMany(x.Node)
		g.task.MaybeYield()
		open := g.finishOpen(s, &entries, from, recs, numbers[:0])
		for i, entry := range open {
			g.keys[i] = entries.Key(entry)
		}
		out.keyer.DecodeAll(g.keys[:len(open)], recs.First, recs.Stride)
		for i, entry := range open {
			g.consider(s, recs.At(i), g.keys[i], entry)
		}
	}
	s.trim()
	for _, c := range s.candidates {
		if !out.add([]string{strings.Clone(entries.Key(c.entry))}, layout.Values{First: entries.Accs().At(c.entry)}) {
			return
		}
	}
}

// finishOpen makes the results of a vector of entries, without their keys, and adds their numbers to open. If the order begins with an aggregate,
// it leaves out those that this rules out.
func (g *aggregator) finishOpen(s *selection, entries *hashtable.Entries, from int, recs layout.Values, open []int) []int {
	x, accs, first := g.keyed, entries.Accs(), &exec.Top{Keys: s.Keys[:1]}
	early := s.cutoff != nil && s.Field.Type != nil && !slices.ContainsFunc(x.OutKey, func(f batch.KeyField) bool {
		return s.Field.Offset-f.Offset < f.Type.Size() || f.Offset-s.Field.Offset < s.Field.Type.Size()
	})
	n := min(exec.VectorRows, entries.Len()-from)
	x.Out.Clear(recs.First, n)
	for i := range n {
		g.task.Advance()
		x.Finish(recs.At(i), accs.At(from+i))
	}
	for i := range n {
		within := true
		if early {
			s.scratch, within = first.KeyUpTo(s.scratch[:0], recs.At(i), s.cutoff)
		}
		if within && len(open) < i {
			x.Out.Copy(recs.At(len(open)), recs.At(i))
		}
		if within {
			open = append(open, from+i)
		}
	}
	return open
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
		if s.candidates = append(s.candidates, candidate{bytes.Clone(s.scratch), entry}); len(s.candidates) == 2*s.N {
			s.trim()
		}
	}
}
