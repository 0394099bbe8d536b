// Package parquet decodes and encodes the parts of a Parquet file: the footer with the schema, the headers of pages, the pages' compression and
// encodings, statistics, page indexes and Bloom filters. It knows bytes and levels, not records: package parquetio makes records of them.
//
// Every size and count in a file is checked against the available bytes, or taken from the task's memory, before anything is allocated. So
// a damaged or hostile file ends in an error.
//
// The format is defined at https://parquet.apache.org/docs/file-format.
package parquet
