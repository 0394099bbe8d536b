// Package checkpoint keeps what a job stores in its checkpoint directory: the record of its runs, the pieces and seals of its checkpoints, and
// the saved states of its loops. The steps of a job call Load, Run.Begin and Cleanup. Attempts use a Dir. Which checkpoints a job uses is
// decided by planner.Reuse, from what this package has found. The format: docs/format/checkpoint.md.
package checkpoint
