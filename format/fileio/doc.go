// Package fileio reads whole files as records: images, documents, logs in a private format, and the members of zip and tar archives. Read
// returns each file with its content. Process passes a reader of each file to a function, so a file may be larger than memory.
//
// Neither looks at what a file holds, unless Decompress or Members asks for it. Small files are packed into tasks, and one task reads all of
// a file or an archive. Hidden files, markers and Iceberg's metadata/ are skipped unless a pattern names them, as
// source.Also("photos/**/.*") does. A file that grows is read up to the length that it had when the job was submitted.
//
// Both are a source followed by an engine.Process. The source's records only name files, and the Process reads them. So content is never
// copied into a batch, and the engine can quarantine a file with everything that was made from it before it failed.
package fileio
