// Package arrowio reads and writes Arrow IPC files, which are also known as Feather, and reads Arrow streams. pandas, Polars,
// DuckDB and Spark exchange such files, because they keep the types of all columns. Pipe exchanges such streams with a Pool of
// programs, such as models in Python.
//
// # Columns
//
// The columns have the names of T's fields, or of their tags `fletch:"name"`. If no name matches exactly, one that differs only in case is
// used, and a tag such as "v,omitempty" also takes the column "v". Columns that T does not name are ignored.
// A record of a scalar type has the column "value", a KV has "key" and "value".
//
//	field of T           written as        also read from
//	bool, string         bool, utf8        large and dictionary-encoded strings, binary; decimals into a string
//	numbers              the same          integers, floats and decimals of any type, if the value fits
//	[]byte               binary            large and fixed-size binary, strings
//	time.Time            timestamp[ns]     timestamps of every unit, dates; without a zone they are in UTC
//	engine.Date          date32            date64, timestamps at midnight in UTC, strings such as 2026-05-01
//	time.Duration        duration[ns]      durations of every unit, times of day
//	slices               lists             large lists; maps, as slices of KV
//	maps                 map               lists of structs with a key and a value
//	structs, arrays      structs, lists of a fixed size
//	Optional             with nulls        the nulls of a column of any type
//
// The values decide whether a column fits, so the files of a directory may differ in its type. A value that its field can't hold exactly fails the
// job, unless --max-failed-records quarantines the record. So does a null, unless its field is an Optional, a slice or a []byte. A column that a
// file lacks may come from its directory names, as in year=2026/month=01. Otherwise an Optional or a slice has no value, and any other field is
// an error. The columns of a file without rows do not matter.
//
// A decimal of 39 digits is a failed record, unless its field is a string. Bytes of variable length need a slice or a
// string, not an array. A UUID is read only as bytes.
//
// No field reads unions, intervals, run-end encoded columns, list views or the Int128 and UInt128 of Polars. The other columns of such a file
// can be read.
//
// Other programs require that utf8 is valid UTF-8. Other strings are written with a warning. The option AsBytes writes them validly.
//
// # Files
//
// Only the columns that T names are read. Buffers may be compressed with lz4 or zstd. A large file is divided among tasks, each of which reads some of
// its record batches. A stream has no index of its batches, so one task reads it. Version 1 of Feather is not supported.
package arrowio
