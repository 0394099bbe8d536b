package randomjob

import "iter"

// dataset has the operators that steps use. Unless a comment says otherwise, a method is the engine's operator of that
// name, after a KeyBy if it takes a key. sequential says exactly what each returns.
type dataset interface {
	Map(f func(record) record) dataset
	MapValues(by keyFunc, f func(record) record) dataset
	Filter(keep func(record) bool) dataset
	FlatMap(f emitFunc) dataset
	Process(f emitFunc) dataset
	Process2(f func(r record, first, second func(record))) (dataset, dataset)
	ProcessBatch(f func(batch []record, emit func(record))) dataset
	Union(other dataset) dataset
	Repartition(n int) dataset
	Checkpoint(name string) dataset
	Iterate(rounds int, body func(dataset) dataset) dataset
	Repeat(rounds int, body func(dataset) dataset) dataset
	PartitionBy(choose func(record) int, rank rankFunc) dataset

	// Sample keeps about half of the records.
	Sample() dataset
	// Enumerate sets Draw to the record's position.
	Enumerate() dataset
	SortBy(rank rankFunc) dataset
	TopN(n int, rank rankFunc) dataset
	DistinctBy(rank rankFunc) dataset

	GroupByKey(by keyFunc, f groupFunc) dataset
	GroupSorted(by keyFunc, rank rankFunc, f groupFunc) dataset
	// CoGroup gives f the values of this dataset, and then those of the other.
	CoGroup(other dataset, by keyFunc, f groupFunc) dataset
	ProcessGroups(by keyFunc, f groupFunc) dataset
	ProcessGroups2(by keyFunc, rank rankFunc, f splitFunc) (dataset, dataset)
	ProcessCoGroups(other dataset, by keyFunc, f groupFunc) dataset
	ProcessCoGroups2(other dataset, by keyFunc, f splitFunc) (dataset, dataset)
	// Collect passes the collection of each Draw to f.
	Collect(f func(c collection, emit func(record))) dataset
	// Lookup calls f for each record twice, in a mapper and in a reducer. It can get the records of small by their Draw.
	Lookup(small dataset, by keyFunc, f lookupFunc) (mapped, reduced dataset)
	Reduce(by keyFunc, merge pairFunc) dataset
	// Summarize has three columns for each Group: two folds with merge, and the record with the greatest ID.
	Summarize(merge pairFunc, result func(summary) record) dataset

	// Join returns the result of each pair that has equal fields and passes the test.
	Join(form joinForm, other dataset, on fieldFunc, test testFunc, result pairFunc) dataset
	// AntiJoin matches records by ID.
	AntiJoin(other dataset) dataset
	Broadcast(small dataset, f func(r record, small []record) record) dataset
	// MapWith and FilterWith pass the sum of Draw over this dataset.
	MapWith(f func(r record, total int64) record) dataset
	FilterWith(keep func(r record, total int64) bool) dataset

	// Gate changes no record. If the gate is not zero, tasks wait at it after they have passed so many records.
	Gate(gate Gate, records int) dataset
	// Witness writes each record's Draw to an output. The model takes them from there, if possible accepts them.
	Witness(name string, possible func(sorted []int64) bool) dataset
	// Write writes the records to an output. The model compares them with it.
	Write(name string, line func(record) string)
}

type (
	emitFunc   = func(r record, emit func(record))
	groupFunc  = func(k key, values iter.Seq[record], emit func(record))
	splitFunc  = func(k key, values iter.Seq[record], first, second func(record))
	lookupFunc = func(r record, get func(draw int64) (record, bool)) record
	keyFunc    = func(record) key
	rankFunc   = func(record) int64
	pairFunc   = func(a, b record) record
	testFunc   = func(left, right record) bool
	fieldFunc  = func(*record) *int64
)

// joinForm is one of the engine's ways to write an inner join.
type joinForm int

const (
	joinOn joinForm = iota
	joinAll
)

// summary is a result of Summarize.
type summary struct {
	Group               int64
	First, Second, Last record
}

// collection has the records with one Draw, their different IDs in order, and the exclusive or of these.
type collection struct {
	Draw   int64
	List   []record
	IDs    []int64
	Folded int64
}

// partitions is the argument of Repartition.
const partitions = 8
