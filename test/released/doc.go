// Package released checks that jobs and scripts that follow the manual of the last release keep working. A test that
// fails here means that a change breaks users. This package is not an API.
//
//   - The release's examples and the code in its manual compile, and the names in its text exist. The script record.sh
//     stores them in testdata/manual.tar.gz, and upgrade_test.go applies the changelog's upgrade steps to them.
//   - The jobs in testdata write the recorded outputs, with the names of all files (testdata/results).
//   - The commands keep their flags and variables (testdata/commands.txt), exit codes (testdata/codes.txt), and all
//     keys of configuration files (testdata/config.*).
//   - The reference still lists the configuration keys, metrics and fields of --json (testdata/reference.txt).
//
// CONTRIBUTING.md says how to record a new release. Package test/stored checks what releases have stored, and
// test/cluster the fields of --json, the metrics and the exit codes that need a cluster.
package released
