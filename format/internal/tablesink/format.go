// Package tablesink writes tables for the formats iceberg and delta. It makes the data files, and sees to it that they are committed once. A
// Format only reads and writes metadata. docs/format/tables.md has the files and the protocol.
//
// Begin stores the table's Definition in a staging record. Each task binds the records to it (binding), and either writes a partition's rows
// itself or shuffles them (router). The tasks after the shuffle list all files in their receipts (transfer). Then the commit tries to add
// them to the table's Head, until no other writer is faster.
package tablesink

import (
	"context"
	"crypto/sha256"
	"fmt"
	"iter"

	"fletch/format/internal/cast"
	"fletch/format/internal/table"
	"fletch/internal/base/files/manifest"
	"fletch/internal/base/plan"
)

// Format reaches one table. Errors need not name it.
type Format interface {
	// Open returns the latest version, or ErrNoTable. That version is durable, because callers report its commits as
	// done, and remove what these have superseded.
	Open(ctx context.Context) (Head, error)
	// Store is called often, so it should be cheaper than Open. It may return ErrNoTable.
	Store(ctx context.Context) (table.Store, error)
	// Create makes an empty table with Fields and Partitions, unless one exists.
	Create(ctx context.Context, d *Definition) error
	// Transform returns the function for a Partition.Transform.
	Transform(name string, source *table.Field) (Transform, error)
}

// ErrNoTable means that the table does not exist.
var ErrNoTable = table.Errorf("the table does not exist")

// Transform appends the partition value for a value that is not null.
type Transform func(dst, v table.Value) (table.Value, error)

// Head is the latest version of a table.
type Head interface {
	// Version is as table.Snapshot.ID.
	Version() string
	// NextSequence is the sequence number of the next commit, or zero if the format has none.
	NextSequence() int64
	// CheckCommit returns an error if the table's place lacks an operation that only a Publish needs.
	CheckCommit(ctx context.Context) error
	// Define returns an error if the table has rules that Fletch can't keep.
	Define(mode Mode) (*Definition, error)
	// Review looks at the table's files before any task runs. It fails if the job lacks an option that they need.
	// The warning is what the user should know if the job writes any rows, or "".
	Review(ctx context.Context, mode Mode) (warning string, _ error)
	// State returns what the last commit with a key has stored.
	State(ctx context.Context, key string) (State, error)
	// Restored says what restores have done since the latest commit with a key and a Sink.
	Restored(ctx context.Context, key string) (Restored, error)
	// HasFiles reports whether the table has any data file.
	HasFiles(ctx context.Context) (bool, error)
	// LiveFiles returns the table's data files.
	LiveFiles(ctx context.Context) ([]LiveFile, error)
	// History yields this version and its ancestors, as far as they have not expired. The caller stops at an error.
	History(ctx context.Context) iter.Seq2[Version, error]
	// Outcome says what has become of a try on this table, whose base is not later than the head.
	Outcome(ctx context.Context, t Try) (Outcome, error)
	// Prepare writes what the next version needs.
	Prepare(ctx context.Context, c *Commit) (Publish, error)
	// Checkpoint writes what speeds up the readers of a try that has landed.
	Checkpoint(ctx context.Context, landed Try) error
}

// Publish commits, and returns false if the table has another head by now. After an error that is not permanent, it may still take effect.
type Publish func(ctx context.Context) (bool, error)

// Mode says which rows a commit removes.
type Mode uint8

// The modes. Staging records store their numbers.
const (
	Append Mode = iota
	Replace
	ReplacePartitions
)

// Try is one try to commit. It can take effect only while its base is the head.
type Try struct {
	ID   int64  `json:"id"`   // random and positive
	Base string `json:"base"` // a Head.Version
	// Sequence is the base's NextSequence. Zero means that it is not known.
	Sequence int64 `json:"sequence,omitzero"`
	// Supersedes is the State.File that is no longer needed if it has landed.
	Supersedes int64 `json:"supersedes,omitzero"`
}

// Prefix begins the names of the files that Prepare makes in Definition.MetadataDir. It is a UUID, because table buckets demand that.
func (t Try) Prefix() string {
	sum := sha256.Sum256(fmt.Append(nil, t.ID))
	return string(cast.AppendUUID(nil, sum[:]))
}

// Outcome is what has become of a Try.
type Outcome uint8

// The outcomes.
const (
	Unknown Outcome = iota // the history after its base has expired
	Pending                // its base is still the head
	Landed
	Lost
)

// Commit is the content of a new version.
type Commit struct {
	Try
	Mode    Mode
	DataDir string
	Files   []File
	// Since is the version after which a change of the rows that Mode removes is a Conflict. If Blind is set, the job has not read the table,
	// so it may supersede another Commit that has replaced them.
	Since string
	Blind bool
	// ConflictAdvice is for such a Conflict. It is set if an earlier sink of the job writes the table too.
	ConflictAdvice string
	// If Key is not empty, it gets the State.
	Key   string
	State State
	Sink  string // the ID of the sink that stores the State; Restored names the commit by it

	// These are for the table's history, and may be empty.
	Job, Run string
	Repair   plan.Repair
	// Removes has the files that a redo removes, whatever the Mode is. The base has them all.
	Removes Names
	redone  map[string]bool // their partitions, by table.Key
}

// OnlyAppends reports whether the commit can't remove any rows.
func (c *Commit) OnlyAppends() bool { return c.Mode == Append && len(c.Removes) == 0 }

// Replaced returns the table.Key of each partition that ReplacePartitions empties. A redo leaves out those that its run
// has replaced before, because their other rows are newer.
func (c *Commit) Replaced() map[string]bool {
	keys := map[string]bool{}
	for _, f := range c.Files {
		if key := table.Key(f.Partition); !c.redone[key] {
			keys[key] = true
		}
	}
	return keys
}

// File is a new data file.
type File struct {
	Name      string        `json:"name"`
	Size      int64         `json:"size"`
	Rows      int64         `json:"rows"`
	Partition []table.Value `json:"partition,omitzero"`
	// Columns has those of Definition.Described.
	Columns map[string]Statistics `json:"columns"`
}

// conflict makes a later run compute the records again.
type conflict struct{ error }

func (c conflict) Unwrap() []error { return []error{c.error, manifest.ErrConflict} }

// Conflict returns the error of a commit that another writer's change has made impossible.
func Conflict(format string, args ...any) error {
	return conflict{table.Errorf("nothing is committed, because "+format+": run the job again", args...)}
}

// Overtaken returns the Conflict with a version that has changed rows which the commit would remove.
func (c *Commit) Overtaken(version string) error {
	if c.ConflictAdvice != "" {
		return conflict{table.Errorf("rows that this output replaces have changed in %s; %s", version, c.ConflictAdvice)}
	}
	err := Conflict("rows that the job replaces have changed while it ran, in %s", version)
	if !c.Blind {
		return fmt.Errorf("%w (if that fails in the same way, add --recompute, so that it reads these changes)", err)
	}
	return err
}
