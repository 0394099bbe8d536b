// Package warcio reads web archives: WARC 1.0 and 1.1 (ISO 28500), and the WET and WAT files of Common Crawl, which
// have the same format. Read returns their records, and Record.Response decodes the HTTP response in one.
//
// Files may be compressed as a whole or record by record, and zstd files may begin with a dictionary. One task reads
// all of a file, because only the lengths of the earlier records show where a record begins: an archive may contain
// another one.
//
// # Malformed records
//
// A record of any type fails if its headers are invalid, or its Content-Length is wrong or missing. The quarantine gets
// its headers and the number of bytes skipped, and reading continues at the next record. Such a file is read up to
// three times. A file that is cut within a record is damaged as a whole: see source.KeepBeforeDamage.
//
// An archive within the failed record is skipped with it if the length is off by at most 64 bytes, or if the file has a
// gzip member per record. It is recognized by its last record, which is not followed by just the file's usual
// separator. Otherwise its records are read as those of the file. Sound records are mistaken for such an archive, and
// skipped, if a length that is too large happens to end near a second irregularity, such as padding. The job warns
// whenever it had to guess the end.
//
// A length may also be off only by white space, or happen to end between two records. The record then fails if too few
// line ends follow it, or more than follow the record before it, unless the job has [Lenient].
package warcio
