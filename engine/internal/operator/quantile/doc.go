// Package quantile computes exact quantiles by key. Before the shuffle, the fold of Bundling packs the values of a key into Bundles. After it,
// Pull groups these and selects the quantiles, in memory or from a merge of spilled runs.
//
// Approximate quantiles are ordinary folds, in package sketch.
package quantile
