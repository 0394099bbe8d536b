// Package checkpoint keeps what a job stores in its checkpoint directory: the record of its runs, the pieces and seals of its checkpoints, and
// the saved states of its loops. The steps of a job call Load, Begin and Cleanup. Attempts use a Dir. Which checkpoints a job uses is
// decided by planner.Reuse, from what this package has found. The format: docs/format/checkpoint.md.
//
// # Invariants
//
//  1. A checkpoint keeps its ID only while its fingerprint is unchanged, and the names of its files contain the ID. So a late attempt of an
//     earlier run can't add a piece that was computed from other input.
//  2. A piece is verified whenever it is read, and can be computed again. So pieces are not synced. All other files are written atomically
//     and durably.
//  3. A seal is written once all tasks before it have winners, and names their pieces. It says which pieces count, not that they have survived.
//  4. A late or stalled step never replaces or removes the record of a later run.
package checkpoint
