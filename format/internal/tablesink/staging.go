package tablesink

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"strings"
	"time"

	"fletch/connector"
	"fletch/engine/exec"
	"fletch/fault"
	"fletch/format/internal/table"
	"fletch/internal/base/coord/backoff"
	"fletch/internal/base/files/fileref"
	"fletch/internal/base/sys/vfs"
)

const stagingFormat = 1

var (
	errNotStaged = connector.ErrNotStaged
	errInvisible = fault.OfMachine(table.Errorf("the job's record is not in the table's directory _fletch: " +
		"another run has taken over, or this machine does not have the table at that path"))
)

// staging is the record of what one job writes to a table. It changes only by compare-and-swap, which orders the commit and the clean-up:
//
//  1. A try is recorded before it can take effect, and only while the record is not closed.
//  2. A try is recorded only if none has landed up to its base. All pending tries have the same base, so at most one lands.
//  3. The clean-up closes the record first, and removes Files only if all tries are lost.
//  4. A try that the table has accepted keeps its files, even if the table loses it.
type staging struct {
	Format int `json:"format"`
	// Token is in the names of all data files and receipts. A late Begin chooses another one, so its clean-up can't find committed files.
	Token       string `json:"token"`
	*Definition `json:"definition"`
	Mode        Mode   `json:"mode"`
	Since       string `json:"since"` // see Commit
	Blind       bool   `json:"blind,omitzero"`
	Warning     string `json:"warning,omitzero"` // of the Head; the tasks pass it on to the job's summary

	ConflictAdvice string `json:"twin,omitzero"` // see Commit

	Tries  []Try    `json:"tries,omitzero"`
	Files  []string `json:"files,omitzero"` // that the tries commit
	Closed bool     `json:"closed,omitzero"`
	// Accepted is the ID of the try that the table has accepted. Overwritten says that it was then found lost.
	Accepted    int64 `json:"accepted,omitzero"`
	Overwritten bool  `json:"overwritten,omitzero"`

	place
	name   string
	stored []byte
}

func (st *staging) prefix() string { return filePrefix + st.Token + "-" }

// filePrefix begins the names of all data files that Fletch writes.
const filePrefix = "fletch-"

func (st *staging) newName(suffix string) string { return st.prefix() + newToken() + suffix }

func newToken() string { return strings.ToLower(rand.Text()[:tokenBytes]) }

const tokenBytes = 16

func (s *sink) checkConditions(ctx context.Context) error {
	p, err := s.place(ctx)
	if err != nil {
		return err
	}
	ignores, err := p.side.IgnoresConditions(ctx)
	if ignores && !fileref.HasSingleWriter(p.store.Options) {
		return fileref.ErrIgnoresConditions
	}
	return err
}

func stagingKey(id string) string { return fmt.Sprintf("job.%.16x", sha256.Sum256([]byte(id))) }

// read returns a record that is not decoded, and may not exist.
func (s *sink) read(ctx context.Context, id string) (_ *staging, err error) {
	st := &staging{name: fileName(stagingKey(id))}
	if st.place, err = s.place(ctx); err == nil {
		st.stored, err = st.side.Load(ctx, st.name)
	}
	return st, err
}

// load returns a record, or errNotStaged.
func (s *sink) load(ctx context.Context, id string) (*staging, error) {
	st, err := s.read(ctx, id)
	if err = table.Ignore(err, ErrNoTable); err != nil || len(st.stored) == 0 {
		return nil, cmp.Or(err, errNotStaged)
	}
	if json.Unmarshal(st.stored, st) != nil || st.Format != stagingFormat || st.Definition == nil || len(st.Token) != tokenBytes {
		return nil, table.Errorf("%s/%s is damaged, or a later version of Fletch has written it: "+
			"use that version, or give up the run with fletch runs abandon", st.side, st.name)
	}
	return st, nil
}

// save returns exec.ErrConflict if the record has changed since it was read.
func (st *staging) save(ctx context.Context) error {
	next, err := json.Marshal(st)
	if err == nil && !bytes.Equal(next, st.stored) {
		err = st.side.Swap(ctx, st.name, st.stored, next)
	}
	if err == nil {
		st.stored = next
	}
	return err
}

// maxRaces is how often a step loses a race before the engine gets to show that, and repeats the step.
const maxRaces = 12

// errRaced says that a step must look at the table again.
var errRaced = errors.New("other writers commit to the table all the time")

// racing repeats a step while it returns errRaced.
func racing(ctx context.Context, step func() error) error {
	pauses := backoff.Backoff{First: 10 * time.Millisecond, Max: time.Second}
	for range maxRaces {
		if err := step(); !errors.Is(err, errRaced) {
			return err
		}
		if err := pauses.Wait(ctx); err != nil {
			return err
		}
	}
	return exec.RolledBack(errRaced)
}

// raced turns the conflict of a save into errRaced.
func raced(err error) error {
	if errors.Is(err, exec.ErrConflict) {
		return errRaced
	}
	return err
}

// update changes a record, and returns it.
func (s *sink) update(ctx context.Context, id string, change func(*staging)) (st *staging, err error) {
	err = racing(ctx, func() error {
		if st, err = s.load(ctx, id); err != nil {
			return err
		}
		change(st)
		return raced(st.save(ctx))
	})
	return st, err
}

func (s *sink) begin(ctx context.Context, id string) error {
	head, err := s.open(ctx)
	if err != nil {
		return err
	}
	d, err := head.Define(s.mode)
	if err == nil {
		err = cmp.Or(table.CheckFields(d.Fields, 1), s.checkExisting(d), head.CheckCommit(ctx))
	}
	if err != nil {
		return err
	}
	// A catalog's new table had no place yet when the job's probe began.
	if err := s.checkConditions(ctx); err != nil {
		return err
	}
	if err := s.createRecord(ctx, id, head, d); err != nil {
		return err
	}
	return s.protectEarlierSinks(ctx, id)
}

// createRecord does nothing if the record exists.
func (s *sink) createRecord(ctx context.Context, id string, head Head, d *Definition) error {
	return racing(ctx, func() error {
		st, err := s.read(ctx, id)
		if err != nil || len(st.stored) > 0 {
			return err
		}
		if st.Warning, err = head.Review(ctx, s.mode); err != nil {
			return err
		}
		data, err := st.store.Folder(ctx, d.DataDir)
		if err == nil {
			err = data.Make()
		}
		if err != nil {
			return err
		}
		st.Format, st.Token, st.Definition, st.Mode = stagingFormat, newToken(), d, s.mode
		st.Since, st.Blind = s.versionRead(ctx, head, st.store)
		return raced(st.save(ctx))
	})
}

// versionRead returns Commit.Since and Commit.Blind. A job that selects an old version means to discard the later ones.
func (s *sink) versionRead(ctx context.Context, head Head, store table.Store) (version string, blind bool) {
	for _, n := range s.graph.Nodes {
		in := n.Source
		if in != nil && (in.Table == table.Latest || in.Table == `ref "main"`) && in.Found != nil &&
			sameTable(in.Found.To, head.Version()) && !isElsewhere(ctx, in.Patterns[0], store) {
			return in.Found.To, false
		}
	}
	return head.Version(), true
}

// isElsewhere recognises the path of a table's copy, which has the same ID but a history of its own. In doubt it
// returns false, because a blind commit would overlook conflicts.
func isElsewhere(ctx context.Context, name string, store table.Store) bool {
	certain := true
	resolved := func(root string) string {
		target, err := vfs.EvalSymlinks(root)
		if err != nil && path.IsAbs(root) && !errors.Is(err, fs.ErrNotExist) {
			certain = false
		}
		return cmp.Or(target, root) + "/"
	}
	within := func(root string) bool { return strings.HasPrefix(resolved(root), resolved(store.Root)) }
	other, err := table.OpenStore(ctx, name)
	if err != nil || within(other.Root) || within(fileref.Unescape(other.Root)) { // a file URL has become a path
		return false
	}
	return certain
}

func sameTable(a, b string) bool {
	_, a, _ = strings.Cut(a, " of ")
	_, b, _ = strings.Cut(b, " of ")
	return a == b
}

// sizes lists the files of a directory whose names have a prefix.
func (st *staging) sizes(ctx context.Context, dir, prefix string) (map[string]int64, error) {
	found, err := st.store.List(ctx, dir+"/"+prefix, "")
	sizes := map[string]int64{}
	for _, f := range found {
		sizes[path.Base(f.Name)] = f.Size
	}
	return sizes, err
}
