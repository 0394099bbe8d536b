package randomjob

import "slices"

// step is a part of a job. It returns about as many records as it gets, with unique IDs.
type step struct {
	apply      func(f functions, in dataset) dataset
	witness    bool // it has an extra output
	gated      bool // it calls atGate, in a stage that reads a shuffle of random results
	oneProcess bool // two attempts of its task must not overlap, which they may on a cluster
}

var steps = map[string]step{
	"Map":              {apply: mapAndFilter},
	"MapIntoBuffer":    {apply: mapIntoBuffer, oneProcess: true},
	"SlowMap":          {apply: slowMap},
	"FlatMap":          {apply: func(f functions, in dataset) dataset { return in.FlatMap(f.upToTwo) }},
	"Process":          {apply: func(f functions, in dataset) dataset { return in.Process(f.upToTwo) }},
	"EmitTwice":        {apply: emitTwice},
	"Process2":         {apply: twoOutputs},
	"ProcessBatch":     {apply: batches},
	"Branches":         {apply: branches},
	"Repartition":      {apply: func(_ functions, in dataset) dataset { return in.Repartition(partitions) }},
	"Checkpoint":       {apply: checkpoint},
	"Iterate":          {apply: loop},
	"SortBy":           {apply: sortAndNumber},
	"TopN":             {apply: topN},
	"DistinctBy":       {apply: distinct},
	"GroupByKey":       {apply: func(f functions, in dataset) dataset { return in.GroupByKey(f.byGroup, f.label) }},
	"GroupSorted":      {apply: runningHash},
	"CoGroup":          {apply: coGroup},
	"Reduce":           {apply: reduce},
	"Summarize":        {apply: summarize},
	"JoinOn":           {apply: selfJoin(joinOn)},
	"JoinAll":          {apply: selfJoin(joinAll)},
	"Broadcast":        {apply: broadcast},
	"MapWith":          {apply: ownTotal},
	"RandomIDs":        {apply: randomIDs, witness: true, gated: true},
	"NumberedMapOrder": {apply: numberedMapOrder, witness: true, gated: true},
	"MapOrder":         {apply: mapOrder, gated: true},
	"RandomKey":        {apply: randomKey, gated: true},
	"RandomSort":       {apply: randomSort, gated: true},
	"SaltedReduce":     {apply: saltedReduce, gated: true},
	"RandomReducers":   {apply: randomReducers, gated: true},
	"RandomLookup":     {apply: randomLookup, gated: true},
	"RandomPartitions": {apply: randomPartitions, gated: true},
	"RandomCollect":    {apply: randomCollections, gated: true},
	"JoinOnRandomID":   {apply: joinOnRandomID},
	"RandomSplit":      {apply: randomSplit},
	"SampleAndRest":    {apply: sampleAndRest},
	"RandomTotal":      {apply: randomTotal},
}

// Steps returns the names of all steps.
func Steps() []string { return names(func(step) bool { return true }) }

// GatedSteps returns the names of the steps that can have a job's Gate.
func GatedSteps() []string { return names(func(s step) bool { return s.gated }) }

func names(keep func(step) bool) (kept []string) {
	for name, s := range steps {
		if keep(s) {
			kept = append(kept, name)
		}
	}
	slices.Sort(kept)
	return kept
}
