// Package source provides the input options that all formats share, as in
//
//	csvio.Read[sale](job, "sales/", source.InDirectories("year", "=", 2026), csvio.Delimiter(';'))
//
// Each format has its own type of option, so the compiler refuses csvio.Delimiter in parquetio.Read. The options of
// this package can be assigned to all of these types. Formats of your own can have the same options: see [Apply].
// docs/guide/inputs.md is the guide.
//
// # Patterns
//
// A pattern is a file, a directory or a glob. Unless it names them, as logs/_* does, it skips hidden files and the
// leftovers of tools: _SUCCESS, _temporary/, _metadata, _delta_log/, ~$x, Thumbs.db, x~, x.csv.bak and the like.
// Directory markers, such as p=1_$folder$ or an empty object with children, are skipped too.
//
// A glob that ends in a slash, or matches only directories, reads them recursively. One that matches files and
// directories reads only the files. But a glob with an extension, such as *.txt, fails the job if it matches files and
// a directory such as june.txt/ whose files the job would miss. Add the pattern *.txt/ to read those.
//
// A name that exists is not a glob, so "export [2026]/*.txt" reads that directory. After a wildcard, such a name
// matches both itself and as a glob. In a store, write a * in a directory's name as \*.
//
// The pattern "-" is standard input, and "./-" is a file of that name. Several sources may read it, and each gets all
// of it. A redirected file is read in place. If a web server has no range requests, one task reads its file, with a
// temporary copy in TMPDIR.
//
// # Partition directories
//
// Numbers, dates and times in a directory's name are read as in CSV, so month=01 is 1. Midnight in any zone is that day
// in an engine.Date. __HIVE_DEFAULT_PARTITION__ is null, which needs an Optional, except that a plain string gets "".
// An empty value and DuckDB's NULL are null too, but a string keeps their text.
//
// # Line ends
//
// A line ends with \n or \r\n. A \r alone ends a line only if the first 32 KiB of the file have no \n.
//
// # Files that are being written
//
// A complete file may lack its final newline. So for such a file on a disk, unless it is compressed, a task looks for
// evidence that its last record is cut:
//
//   - If the last line has grown since it was read, the task starts over. The job fails if that happens three times, or
//     with [OnlyNewFiles].
//   - If a process has the file open for writing, the task waits up to a second for the line to end or the file to be
//     closed, and otherwise starts over likewise. This needs Linux, a local file system, and a job that runs as the
//     file's owner or as root.
//
// Neither finds a writer that closes the file in the middle of a line, and continues after the task.
//
// # Damaged files and long records
//
// Corrupt compressed data may yield garbled records long before its checksum. So a task that fails decompresses its
// files to their ends, and reports any damage instead of the record. Without a quarantine, text formats give that 10
// seconds. If a Limit stops within a compressed file, the task verifies that file too: gzip text up to the end of the
// member, and anything else to its end. Trailing garbage after gzip or bzip2 is ignored, unless it is lines of text. A
// file that needs a separate dictionary fails the job.
//
// Of a record longer than --max-line, the quarantine keeps the size and the first KiB. The job fails if that is the
// first record of a CSV file, or a JSON value without its closing bracket outside JSON Lines.
package source
