// Package stored checks that jobs continue what released versions have stored: outputs with their ledgers, runs that
// were killed, checkpoints, and the saved results of calls. Package masters does the same for a cluster's state.
// This package is not an API.
//
// A fixture is an archive in testdata/VERSION. It is the working directory in which that release has run a job, with
// the files of a bucket and of an Iceberg catalog, or with the dump of a database. The script record.sh writes the
// fixtures of a release. They don't change afterwards: if a test fails, users can't upgrade safely.
//
// For that, the tests must compile with each release. What older ones lack goes into a file like since_1_9_test.go,
// and jobs get their settings from environment variables. Versions 1.0 and 1.7 stored only outputs, and lack too much
// for that. Their fixtures are written by the programs in testdata/VERSION/record.
//
// Stored state has hashes of paths and URLs, so the jobs use names that are the same on every machine. Input files on a
// disk and processes have no such name, so tests have to edit those: see relocate and reserveFor.
package stored
