package randomjob

import "slices"

// The steps in this file draw random numbers or range over maps. They test that all readers of a dataset see one
// execution of its functions. The first two have a witness. The results of the others don't depend on the draws.

func randomIDs(f functions, in dataset) dataset {
	different := func(sorted []int64) bool { return len(slices.Compact(sorted)) == len(sorted) }
	drawn := in.Map(f.drawID).Witness(f.name("witness"), different)
	return f.atGate(drawn.Map(f.changeByDraw).GroupByKey(f.byGroup, f.label))
}

func numberedMapOrder(f functions, in dataset) dataset {
	consecutive := func(sorted []int64) bool {
		for i, position := range sorted {
			if position != int64(i) {
				return false
			}
		}
		return true
	}
	return f.atGate(f.eachTag(in).Enumerate()).Witness(f.name("witness"), consecutive).Map(f.changeByDraw)
}

func mapOrder(f functions, in dataset) dataset {
	return f.atGate(f.eachTag(in).Repartition(partitions))
}

func randomKey(f functions, in dataset) dataset {
	return f.atGate(in.GroupByKey(f.shard, f.changeEach))
}

func randomSort(f functions, in dataset) dataset {
	return f.atGate(in.Map(f.drawID).SortBy(func(r record) int64 { return r.Draw }))
}

// saltedReduce reduces in two phases, as one does for hot keys. The first one has a combiner.
func saltedReduce(f functions, in dataset) dataset {
	salted := func(r record) key { return key{Path: []int64{r.Group, f.draw(r) % 16}} }
	partial := f.atGate(in.Reduce(salted, f.merge))
	unsalted := func(r record) key { return key{Path: []int64{r.Group}} }
	return f.withTotals(in, partial.Reduce(unsalted, f.merge))
}

// joinOnRandomID finds each record's partner only if both branches have the same IDs.
func joinOnRandomID(f functions, in dataset) dataset {
	drawn := in.Map(f.drawID)
	return drawn.Join(joinOn, drawn.Map(f.change), drawField, f.anyPair, f.pair)
}

func randomSplit(f functions, in dataset) dataset {
	chosen := in.Filter(func(r record) bool { return f.draw(r)%2 == 0 })
	return chosen.Union(in.AntiJoin(chosen))
}

func sampleAndRest(f functions, in dataset) dataset {
	all := f.eachTag(in)
	sample := all.Sample()
	return f.checkTotal(sample.Map(func(r record) record {
		r.Draw = r.ID % 1000
		return r
	})).Union(all.AntiJoin(sample))
}

func randomTotal(f functions, in dataset) dataset {
	return f.checkTotal(in.Map(func(r record) record {
		r.Draw = f.draw(r) % 1000
		return r
	}))
}

// checkTotal adds the dataset's own total to each Mark, and then subtracts the total of the records that got it.
func (functions) checkTotal(in dataset) dataset {
	add := func(sign int64) func(record, int64) record {
		return func(r record, total int64) record {
			r.Mark += sign * total
			return r
		}
	}
	return in.MapWith(add(1)).Repartition(partitions).MapWith(add(-1))
}

func (f functions) drawID(r record) record {
	r.Draw = f.draw(r)
	return r
}

// eachTag returns a record for each tag of some records.
func (f functions) eachTag(in dataset) dataset {
	return in.Filter(f.oneIn(int64(len(tagNames)))).FlatMap(func(r record, emit func(record)) {
		emit = f.emitter(emit)
		for name := range f.tags(r) {
			emit(f.variant(r.clone(), checksum([]byte(name))))
		}
	})
}

// atGate holds each process after a fifth of the records. With eight partitions, it has finished a task by then.
func (f functions) atGate(d dataset) dataset { return d.Gate(f.gate, f.rows/5) }
