package engine

import (
	"math/bits"
	"reflect"
	"slices"
	"unsafe"

	"fletch/engine/exec"
	"fletch/engine/internal/fold"
	"fletch/engine/internal/operator/aggregate"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/layout"
)

// groupingSets returns the results of all grouping sets of a summary. If the aggregates allow it, each set merges the accumulators of the
// coarsest earlier set that has its keys (Gray et al.: Data Cube, 1997).
func (in dataset) groupingSets(s *fold.Summary, result reflect.Type, opts []Option) dataset {
	sets := slices.SortedStableFunc(slices.Values(s.Sets), func(a, b fold.KeySet) int { return bits.OnesCount64(uint64(a)) - bits.OnesCount64(uint64(b)) })
	p := newPartials(in, s)
	levels, results := make([]level, len(sets)), make([]dataset, len(sets))
	for i, set := range sets {
		if i > 0 && results[0].typ == nil { // each set would repeat the error
			return results[0]
		}
		if !s.Regroups() {
			results[i] = in.summary(s.For(set), result, opts)
			continue
		}
		var finer *level
		for k := range sets[:i] {
			if sets[k]&^set == 0 {
				finer = &levels[k]
			}
		}
		levels[i], results[i] = p.level(set, finer, result, opts)
	}
	return union("Summarize.sets", result, results)
}

// level has the partial results of a grouping set, from which coarser sets are computed.
type level struct {
	folds    dataset
	distinct []dataset // by distinct count
}

// level computes a grouping set from a finer one, or from the input if that is nil.
func (p *partials) level(set fold.KeySet, finer *level, result reflect.Type, opts []Option) (l level, results dataset) {
	one, key, merge := p.For(set), p.Select(set, p.key), aggregate.Fold{Add: p.Merge, Merge: p.Merge}
	for i, s := range p.States {
		if s.Distinct && finer == nil {
			l.distinct = append(l.distinct, p.distinct(i, p.in, slices.Concat(one.Key, distinctFields(s)), key))
		} else if s.Distinct {
			l.distinct = append(l.distinct, p.distinct(i, finer.distinct[len(l.distinct)], slices.Concat(key, distinctFields(p.kept(i))), key))
		}
	}
	parts := slices.Clip(l.distinct)
	if len(parts) == 0 || len(parts) < len(p.States) {
		from, a := p.in, aggregation{op: "Summarize.set", exact: p.Exact(), fold: p.Fold(), acc: p.Acc, out: p.typ}
		x := &aggregate.Keyed{Key: one.Key, Value: batch.KeyField{Type: p.in.typ.Type}, OutKey: key, Finish: p.keepAcc(), Total: len(key) == 0}
		if finer != nil {
			from, a.fold, x.Key, x.Value = finer.folds, merge, key, p.acc
		}
		l.folds = from.aggregate(a, x, opts).withOptions(one.Signature)
		parts = append(parts, l.folds)
	}
	if l.distinct == nil {
		return l, p.finished(l.folds, key, one, result)
	}
	a := aggregation{op: "Summarize", exact: p.Exact(), fold: merge, acc: p.Acc, out: result}
	x := &aggregate.Keyed{Key: key, Value: p.acc, OutKey: one.OutKey, Finish: one.Finish, Total: len(key) == 0}
	return l, union("Summarize.union", p.typ, parts).aggregate(a, x, opts).withOptions(one.Signature)
}

// finished returns the results of a grouping set. Its records have accumulators, and the given key.
func (p *partials) finished(level dataset, key []batch.KeyField, set *fold.Summary, result reflect.Type) dataset {
	whole, fields := layout.Of(result), make([]*layout.Layout, len(key))
	for i, f := range key {
		fields[i] = layout.Of(f.Type)
	}
	return level.mapTo("Summarize", result, exec.Map, exec.MappingRows(level.typ, result.Size(), func(out, rec unsafe.Pointer) {
		whole.Clear(out, 1)
		for i, f := range fields {
			f.Copy(unsafe.Add(out, set.OutKey[i].Offset), unsafe.Add(rec, key[i].Offset))
		}
		set.Finish(out, unsafe.Add(rec, p.acc.Offset))
	}), true)
}
