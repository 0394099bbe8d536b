// Package released holds what programs and scripts that were written against a release (commits 70b1589, e85ef1ec and 39442aeb) rely on. Nothing in this
// module follows later changes of Fletch: a test that fails here means that the change breaks its users.
//
//   - The examples as they were, and the job everything, which uses all operators, options, sources and sinks: they compile, and their
//     outputs are the recorded ones, with the names of all files (testdata/results).
//   - The exported names of the public packages, with their types (testdata/surface.txt). The commit that is released records the new
//     ones: go test . -run TestSurface -add.
//   - The idempotency keys and the fingerprints of checkpoints of the job identities (testdata/results).
//   - The options of sources: the ways in which programs may use their types, and the nodes that they give (testdata/results).
//   - The commands with their flags and variables (testdata/commands.txt), exit codes (testdata/codes.txt), and all keys of configuration
//     files (testdata/config.*).
//
// Other tests hold what needs a cluster: test/cluster the fields of --json, the metrics, the exit codes and the directories of local clusters,
// worker and master/replica those of workers and masters.
package released
