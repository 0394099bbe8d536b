// Package iceberg reads Apache Iceberg tables of the format versions 1 to 3 whose data is in Parquet files. A job reads
// one snapshot, without the rows that position deletes, equality deletes and deletion vectors remove. It writes tables
// of version 2 through a REST catalog. docs/guide/tables.md is the guide.
//
// The package only interprets metadata: the metadata file, a snapshot's manifest list, and its manifests. Package
// parquetio reads and writes the data.
//
// A table's URL, added columns and timestamps without a zone are treated as in package delta. Metadata may use Hadoop's
// schemes, such as s3a:// and abfss://, and a % in it is always literal. A complete copy of a table is read from its
// new location. Geometries are read as WKB bytes, and variants as in package delta. A job that reads a table twice
// under one name gets the same snapshot. Strings compare by their bytes.
//
// # Known bugs of other readers
//
// These also affect the tables that Fletch writes:
//
//   - PyIceberg 0.12.0 reads a null list of structs as empty. It misses rows under "is null" on a required field of an
//     optional struct, and under = on a double partition column.
//   - DuckDB 1.5.5 misses rows under = with month or day of a time before 1970, and with truncate of a very large
//     decimal.
package iceberg
