package engine

import (
	"crypto/sha256"
	"encoding/hex"
	"reflect"
	"strconv"
	"strings"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/exec"
	"fletch/internal/base/plan"
)

// Checkpoint returns the records of in, in their order, after it has stored them in the job's checkpoint directory. If
// the job fails, the next run with --resume reads them from there, and skips the work that made them. See
// docs/guide/resume.md.
//
// The name must be unique in the job. A stored checkpoint is used only if the operators before it, their options, its
// record type, the job's inputs and arguments, and version are unchanged. The engine can't see what a function does, so
// change version when you change one before the checkpoint.
//
// Operators after a checkpoint wait until it is complete. Its files are no more readable than the job's outputs.
//
// # What must be unchanged
//
//   - the operators before it, their order in the code, the record types, --partitions and --split-size;
//   - their options: those of readers, conditions, queries, the fields of joins, aggregates, a Pipe's command, a pool's
//     Command, BatchRows and Version, and a Call's Name and Version;
//   - the stages before it, which can change if a dataset gains a reader, or if an upgrade changes the planner's rules;
//   - the names and sizes of the input files, and their modification times or ETags;
//   - the job's name and exact arguments;
//   - the versions of this checkpoint and of all before it.
//
// Job.Submitted stays at the time of the first run unless the arguments change, even if the inputs have changed or the
// checkpoints were kept after a success.
//
// # Input that may differ between runs
//
// A checkpoint after a database, standard input, another source without versions or an order-dependent stage is used
// only if it is complete and undamaged, and only if no other part of the job has to read that source again.
//
// If a dataset leads both to a checkpoint and to another output, a resumed job computes it again, and also the
// checkpoint if its checksum then differs. A branch that was added between the runs is not compared. If records were
// quarantined before a checkpoint, it is used only if no stage before it must run again. Records that skipped stages
// have quarantined are listed again.
//
// # Incomplete checkpoints
//
// A checkpoint has one file, a piece, for each part. A resumed job keeps the intact pieces of an incomplete one, but
// computes these again:
//
//   - all pieces, if the functions before the last shuffle give other records or another order, or if an earlier stage
//     has quarantined a record;
//   - those of a task that has quarantined a record, or that has read JSON in which no record had a required field;
//   - those with the answers of a Pipe or a pool, unless their stage writes nothing else, broadcasts nothing, and gets
//     the same input in every run.
func Checkpoint[T any](in Dataset[T], name, version string) Dataset[T] {
	out := in.d.forward("Checkpoint", reflect.TypeFor[T]()).keepingParts()
	out.op().Checkpoint = &plan.Checkpoint{Name: name, Version: version}
	return Dataset[T]{d: out}
}

// withOptions adds a text to plan.Node.Options, so that a change of it outdates the checkpoints after the operator. Stored checkpoints have its
// hash: later versions must make the same text for the same job.
func (in dataset) withOptions(text string) dataset {
	addOptions(&in.op().Node, text)
	return in
}

func addOptions(n *plan.Node, text string) {
	if text != "" {
		sum := sha256.Sum256([]byte(n.Options + text))
		n.Options = hex.EncodeToString(sum[:16])
	}
}

// nullable lists the positions of the fields that may be null, which plan.Node.Type does not show.
func nullable(fields []arrow.Field, path string) string {
	var all strings.Builder
	for i, f := range fields {
		at := path + "." + strconv.Itoa(i)
		if f.Nullable {
			all.WriteString(at + "?")
		}
		if nested, ok := f.Type.(arrow.NestedType); ok {
			all.WriteString(nullable(nested.Fields(), at))
		}
	}
	return all.String()
}

// forward adds an exchange that keeps the records together and in order. The attempt's port chooses their partition.
func (in dataset) forward(name string, typ reflect.Type) dataset {
	out := in.exchange(name, typ, plan.KeepsOrder, plan.Shuffle{Partitioning: plan.ByInput}, nil)
	op := out.op()
	op.Moved, op.Repeats = out.typ.Schema(), true
	op.Write = func(t *exec.Task, port exec.Port, _ int) exec.Stream { return exec.Sink(t, out.node, port, out.typ) }
	op.Pull = func(t *exec.Task, src exec.Source, to exec.Stream) error { return exec.Pull(t, src, out.typ, to) }
	return out
}
