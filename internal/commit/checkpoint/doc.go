// Package checkpoint keeps what a job stores in its checkpoint directory: the record of its runs, the pieces and seals of its checkpoints, and
// the saved states of its loops. The steps of a job call Load, Begin, Commit and Cleanup. Attempts use a Dir. Which checkpoints a job uses is
// decided by planner.Reuse, from what this package has found. The format: docs/format/checkpoint.md.
//
// # Invariants
//
//  1. A checkpoint keeps its ID only while its fingerprint is unchanged, and the names of its files contain the ID. So a late attempt of an
//     earlier run can't add a piece that was computed from other input.
//  2. A piece is verified whenever it is read, and can be computed again. So pieces are not synced. All other files are written atomically
//     and durably.
//  3. A seal is written once all tasks before it have winners, and names their pieces. It says which pieces count, not that they have survived.
//  4. The record names a run and its outputs before the run can publish. So a later run knows which commits to look for.
//  5. While the record names a run, each connector's sink that the run may have committed has a mark: see Commit.
//  6. If a run is resumed before it has ended, the two runs never both add their records to a sink: see checkNotResumed for connectors, and
//     Release for files.
//
// Invariants 4 to 6 are for jobs without a record of runs (package runs), whose submitter or masters are older than 1.9. A late or stalled
// begin step keeps them, but for one case: after a success has removed the record, it restores it without its marks. A run with --resume then
// commits the connectors again, as it would without a record, but skips the files.
package checkpoint
