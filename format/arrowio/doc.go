// Package arrowio reads and writes Arrow IPC files, which are also known as Feather, and reads Arrow streams. pandas, Polars,
// DuckDB and Spark exchange such files, because they keep the types of all columns.
//
// # Columns
//
// The columns have the names of T's fields, or of their tags `fletch:"name"`. If no name matches exactly, one that differs only in case is
// used. Columns that T does not name are ignored. A record of a scalar type has the column "value", a KV has "key" and "value".
//
//	field of T           written as        also read from
//	bool, string         bool, utf8        large and dictionary-encoded strings; decimals into a string
//	integers             the same          smaller integers
//	floats               the same          smaller floats, integers that are represented exactly
//	[]byte               binary            large and fixed-size binary, strings
//	time.Time            timestamp[ns]     timestamps of every unit, dates; without a zone they are in UTC
//	time.Duration        duration[ns]      durations of every unit, times of day
//	slices               lists             large lists; maps, as slices of KV
//	structs, arrays      structs, lists of a fixed size
//	Optional             with nulls        columns without any value
//
// A type whose values may not fit is an error that names the column. A null fails the job, unless its field is an Optional, a slice or a []byte, or
// --max-failed-records quarantines the record. So does a decimal or a duration that is too large. A column that a file lacks may come from its
// directory names, as in year=2026/month=01. Otherwise an Optional or a slice has no value, and any other field is an error.
//
// # Files
//
// Only the columns that T names are read. Buffers may be compressed with lz4 or zstd. A large file is divided among tasks, each of which reads some of
// its record batches. A stream has no index of its batches, so one task reads it. Version 1 of Feather is not supported.
package arrowio
