// Package aggregate folds records by key. A Keyed describes the exchange, and its Fold says how values become accumulators. Combine folds the
// records of a map task before the shuffle. Pull merges the accumulators of one partition after it, and spills sorted runs if they do not fit.
//
// The package handles accumulators by address, and does not know what they mean: the folds come from the job, or from package fold. Each,
// Reducing and Aggregating are generic, because they call the job's functions: see engine/inline.go.
package aggregate
