// Package released holds what programs and scripts that were written against a release rely on. Nothing in this
// module follows later changes of Fletch: a test that fails here means that the change breaks its users.
//
//   - The examples as they were, and the job everything, which uses all operators, options, sources and sinks: they compile, and their
//     outputs are the recorded ones, with the names of all files (testdata/results).
//   - The idempotency keys and the fingerprints of checkpoints of the job identities (testdata/results).
//   - The options of sources: the ways in which programs may use their types, and the nodes that they give (testdata/results).
//   - The commands with their flags and variables (testdata/commands.txt), exit codes (testdata/codes.txt), and all keys of configuration
//     files (testdata/config.*).
//   - The configuration keys, metrics and fields of --json that the reference lists (testdata/reference.txt).
//
// CONTRIBUTING.md lists the releases, and says how to record a new one.
//
// Other tests hold what needs a cluster: test/cluster the fields of --json, the metrics, the exit codes and the directories of local clusters,
// worker and master/replica those of workers and masters.
package released
