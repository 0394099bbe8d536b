// Package textio reads and writes lines of text, as strings or together with their file and offset.
//
// A line ends at a newline. A carriage return before the newline is dropped. If the beginning of a file contains no
// newline, a carriage return ends a line. The last line of a file may lack its end. A final newline does not begin
// another line.
//
// The content of a file decides how it is read, not its name: gzip, zstd, bzip2, xz and zlib are decompressed. A
// byte order mark or source.Encoding names the encoding. Other bytes stay as they are. Archives, Parquet files and the
// like are errors.
//
// A large file is split into ranges. A range holds the lines that begin in it: its reader skips the line that began
// before the range, and reads the last line to its end.
package textio
