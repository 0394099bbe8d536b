// Package decimal implements fixed-point numbers for exact values, such as amounts of money. A Decimal is a number of units, each of which
// is ten to the power of minus its places: with two places, 12.50 is 1250 units. It has at most 38 digits, as the decimals of Arrow,
// Parquet and most databases do.
//
// The places are part of the type, so all values of a column have the same ones, and adding dollars to a rate does not compile. No result
// is rounded unless the method says so, and overflow is never silent: parsing returns an error, and arithmetic panics, which fails the job
// with the operator and the record.
//
// The formats know the places of a column only when the job runs. For them, Parse, Append and Rescale work on units, which are a
// decimal128.Num.
package decimal
