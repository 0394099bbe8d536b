package engine

import (
	"math/bits"
	"reflect"
	"slices"
	"unsafe"

	"fletch/engine/batch"
	"fletch/engine/exec"
	"fletch/engine/internal/fold"
	"fletch/engine/internal/layout"
	"fletch/engine/internal/operator/aggregate"
)

// groupingSets returns the results of all grouping sets of a summary. If the aggregates allow it, each set merges the accumulators of the
// coarsest earlier set that has its keys (Gray et al.: Data Cube, 1997).
func (in dataset) groupingSets(s *fold.Summary, result reflect.Type, opts []Option) dataset {
	sets := slices.SortedStableFunc(slices.Values(s.Sets), func(a, b fold.KeySet) int { return bits.OnesCount64(uint64(a)) - bits.OnesCount64(uint64(b)) })
	p := newPartials(in, s)
	var levels, results []dataset
	for i, set := range sets {
		if i > 0 && results[0].typ == nil { // each set would repeat the error
			return results[0]
		}
		one := s.For(set)
		if !s.Regroups() {
			results = append(results, in.summary(one, result, opts))
			continue
		}
		from, a := in, aggregation{op: "Summarize.set", exact: s.Exact(), fold: s.Fold(), acc: s.Acc, out: p.typ}
		x := &aggregate.Keyed{Key: one.Key, Value: batch.KeyField{Type: in.typ.Type}, OutKey: s.Select(set, p.key), Finish: p.keepAcc(), Total: len(one.Key) == 0}
		for k, finer := range sets[:i] {
			if finer&^set == 0 {
				from, a.fold, x.Key, x.Value = levels[k], aggregate.Fold{Add: s.Merge, Merge: s.Merge}, x.OutKey, p.acc
			}
		}
		levels = append(levels, from.aggregate(a, x, opts).withOptions(one.Signature))
		results = append(results, p.finished(levels[i], x.OutKey, one, result))
	}
	return union("Summarize.sets", result, results)
}

// finished returns the results of a grouping set. Its records have accumulators, and the given key.
func (p *partials) finished(level dataset, key []batch.KeyField, set *fold.Summary, result reflect.Type) dataset {
	whole, fields := layout.Of(result), make([]*layout.Layout, len(key))
	for i, f := range key {
		fields[i] = layout.Of(f.Type)
	}
	return level.mapTo("Summarize", result, exec.MappingRows(level.typ, result.Size(), func(out, rec unsafe.Pointer) {
		whole.Clear(out, 1)
		for i, f := range fields {
			f.Copy(unsafe.Add(out, set.OutKey[i].Offset), unsafe.Add(rec, key[i].Offset))
		}
		set.Finish(out, unsafe.Add(rec, p.acc.Offset))
	}), true)
}
