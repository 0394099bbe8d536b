// Package delta reads and writes Delta Lake tables, on disks and in object stores. docs/guide/tables.md is the guide.
//
// A job reads one version of a table, the same one if it reads the table twice under one name. The table's log says
// which Parquet files that version has, and which of their rows are deleted. The package supports all kinds of
// checkpoint, column mapping, deletion vectors and type widening. It refuses a table that needs a feature that it does
// not know, and names the feature. PROTOCOL.md in github.com/delta-io/delta has the format.
//
// In a table's URL, percent escapes are decoded unless a table exists under the literal name. In a plain path, % is
// always literal. A table in a store can't refer to local files. fletch run looks for a store's URL in the job's
// arguments and main package. If it appears only in another package, import the store.
//
// A column that was added after a file was written is null in that file's rows, or has its default. A column of an
// unknown type fails only the jobs that read it. A timestamp without a zone is read and written as UTC. A variant is
// read into an any, or into a string as JSON.
//
// # Known bugs of other readers
//
// These also affect the tables that Fletch writes:
//
//   - DuckDB 1.5.5 reads partition columns as null under column mapping.
//   - delta-rs 1.6.6, as a PyArrow dataset, fails on negative decimals as partition values, and refuses column mapping,
//     deletion vectors and V2 checkpoints. Its SQL reads all of these.
//
// Delta Lake 3.3 and UniForm's shortened bounds were not tested: their behaviour is taken from source code, or
// imitated.
package delta
