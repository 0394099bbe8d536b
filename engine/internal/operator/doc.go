// Package operator has no code. The packages below it run the operators that hold data or wait, with the tasks, vectors and outputs of package
// exec. Package engine declares these operators, and connects each node to one of the packages:
//
//	aggregate  folds by key, before and after the shuffle
//	quantile   exact quantiles
//	group      a function of each key and its values
//	join       joins, lookups and key filters
//	lookup     the tables of engine.Lookup
//	multijoin  a join of several inputs, as a chain of those in any order
//	sorting    sorts, shuffles, ranges, chosen partitions, and the first n records
//	sequence   positions of records: their numbers, and files of a size
//	call       calls of a service, with retries, rate limits and saved results
//	pipe       records through another program
//	check      the checks of a job's functions
//
// They share the packages keyed (keys and their partitions), held (records in memory), spill (sorted runs) and
// optest (for tests).
package operator
