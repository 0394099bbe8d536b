// Package stored checks that jobs continue what released versions have stored: outputs with run names and positions,
// and runs that were killed between two commits. This package is not an API.
//
// A fixture is an archive in testdata/VERSION. It is the working directory in which that release has run one pipeline
// twice, with the files of a bucket and of an Iceberg catalog, or with the dump of a database. The script record.sh
// writes the fixtures of a release. They don't change afterwards: if a test fails, users can't upgrade safely.
//
// Stored state has hashes of paths and URLs, so the pipelines use names that are the same on every machine. Only input
// files on a disk have no such name. They make the one fixture that a test has to edit: see relocate.
//
// The formats are in docs/format/output.md, runs.md, tables.md and postgres.md.
package stored
