// Package fileio reads whole files as records: images, documents, logs in a private format, and the members of zip and tar archives. Read
// returns each file with its content. Process passes a reader of each file to a function, so a file may be larger than memory.
//
// Neither looks at what a file holds, unless Decompress or Members asks for it. Small files are packed into tasks, and one task reads all of
// a file or an archive. docs/reference/formats.md says which files are skipped, and what happens to damaged ones.
//
// Both are a source followed by an engine.Process. The source's records only name files, and the Process reads them. So content is never
// copied into a batch, and the engine can quarantine a file with everything that was made from it before it failed.
package fileio
