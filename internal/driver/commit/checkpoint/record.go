package checkpoint

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"regexp"
	"slices"
	"sync"

	"fletch/fault"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/plan"
)

// record describes a job's runs since the last one without --resume.
type record struct {
	Job         string           `json:"job"`       // its name
	Submitted   int64            `json:"submitted"` // of the first run, as in plan.Graph
	Args        string           `json:"args"`      // as in plan.Graph
	Runs        []run            `json:"runs"`      // the latest last; none after a success
	Checkpoints map[string]entry `json:"checkpoints"`
	// Sizes has the sizes of the splits of each connector's source. With them, a run that does not read the source has the same plan.
	Sizes map[string][]int64 `json:"sizes,omitempty"`
	// Succeeded is the run that has kept the checkpoints, once Runs is empty.
	Succeeded string `json:"succeeded,omitempty"`
	// Replaces is the owner of the record that a first run has found when it was listed.
	Replaces owner `json:"replaces,omitzero"`
}

// owner tells the records of different runs apart. It is zero if there is no record.
type owner struct {
	Run       string `json:"run"`
	Submitted int64  `json:"submitted"`
}

func (r *record) owner() owner { return owner{cmp.Or(r.latest(), r.Succeeded), r.Submitted} }

func (r *record) encode() string {
	text, err := json.Marshal(r)
	if err != nil {
		panic(err) // a record is plain
	}
	return string(text)
}

// latest returns the ID of the last run, or "".
func (r *record) latest() string {
	if len(r.Runs) == 0 {
		return ""
	}
	return r.Runs[len(r.Runs)-1].ID
}

type run struct {
	ID      string   `json:"id"`
	Outputs []output `json:"outputs,omitempty"` // see old_forms.go
}

// entry says which pieces belong to a checkpoint.
type entry struct {
	ID          string      `json:"id"`
	Fingerprint fingerprint `json:"fingerprint"`
}

// maxRuns is how many runs a record remembers.
const maxRuns = 1000

// validID matches the IDs of checkpoints and outputs. They become parts of paths.
var validID = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9_.-]{0,199}$`) })

func (r *record) hasValidIDs() bool {
	valid := true
	for _, e := range r.Checkpoints {
		valid = valid && validID().MatchString(e.ID)
	}
	for _, run := range r.Runs {
		valid = valid && !slices.ContainsFunc(run.Outputs, func(o output) bool { return !validID().MatchString(o.ID) })
	}
	return valid
}

func (d Dir) readRecord(ctx context.Context, r *record) error {
	if err := get(ctx, d, recordName, r); err != nil || r.hasValidIDs() {
		return err
	}
	return d.damaged(recordName, errors.New("it has an ID that no job has made"))
}

// maxSwaps is how often swapRecord tries. A try fails if calls overlap, or if a store's answer is lost.
const maxSwaps = 10

// swapRecord replaces the record, or removes it if next is empty, unless check refuses the present one. That is zero if
// it is missing or damaged, and may be the result of an earlier try.
func (d Dir) swapRecord(ctx context.Context, next []byte, check func(found *record) error) error {
	for tries := 1; ; tries++ {
		old, err := d.folder.Load(ctx, recordName)
		if err != nil {
			return err
		}
		var found record
		_, err = readValue(d, bytes.NewReader(old), int64(len(old)), recordName, &found)
		if errors.Is(err, plan.ErrDamaged) || err == nil && !found.hasValidIDs() {
			found, err = record{}, nil
		}
		if err = cmp.Or(err, check(&found)); err != nil {
			return err
		}
		if err = d.folder.Swap(ctx, recordName, old, next); !errors.Is(err, plan.ErrConflict) || tries == maxSwaps {
			return err
		}
	}
}

// latestRun returns the ID of the run that owns the directory. It is empty if there is none, or if the record is missing or damaged.
func (d Dir) latestRun(ctx context.Context) (id string, missing bool, err error) {
	var r record
	switch err := d.readRecord(ctx, &r); {
	case errors.Is(err, plan.ErrDamaged):
		return "", errors.Is(err, provider.ErrGone), nil
	case err != nil:
		return "", false, err
	}
	return r.latest(), false, nil
}

// recordOf returns the record that the list step has made for a job.
func recordOf(g *plan.Graph) (r record, err error) {
	if err := json.Unmarshal([]byte(g.Earlier.Record), &r); err != nil || len(r.Runs) == 0 {
		return r, fault.Permanentf("the record for the checkpoint directory can't be read: %w", errors.Join(err, plan.ErrDamaged))
	}
	return r, nil
}
