package backend

import (
	"bytes"
	"context"
	"errors"
	"iter"
	"maps"
	"slices"

	"fletch/connector"
	"fletch/test/runsim/internal/oracle"
	"fletch/test/runsim/internal/sched"
)

// Database is a table of a database with transactions. It implements Output.
type Database struct {
	name      string
	rows      []taggedRow
	staged    map[stage][]oracle.Row
	committed map[string]bool // by ID
	values    map[string][]byte
}

// taggedRow is a row with the column that names its run.
type taggedRow struct {
	oracle.Row
	run string
}

type stage struct{ id, attempt string }

// NewDatabase returns an empty database.
func NewDatabase(name string) *Database {
	return &Database{name, nil, map[stage][]oracle.Row{}, map[string]bool{}, map[string][]byte{}}
}

// URL implements Output.
func (d *Database) URL() string { return "database " + d.name }

// Rows implements Output.
func (d *Database) Rows() (rows []oracle.Stored, _ error) {
	for _, r := range d.rows {
		rows = append(rows, oracle.Stored{Row: r.Row})
	}
	return rows, nil
}

// AllRows implements Output.
func (d *Database) AllRows() []oracle.Stored {
	rows := must(d.Rows())
	for _, staged := range d.staged {
		for _, r := range staged {
			rows = append(rows, oracle.Stored{Row: r})
		}
	}
	return rows
}

// Remove implements Output.
func (d *Database) Remove() { *d = *NewDatabase(d.name) }

// Truncate deletes all rows.
func (d *Database) Truncate() { d.rows = nil }

// Backup implements Output.
func (d *Database) Backup() (restore func()) {
	backup := d.clone()
	return func() { *d = backup.clone() }
}

func (d *Database) clone() Database {
	return Database{d.name, slices.Clone(d.rows), maps.Clone(d.staged), maps.Clone(d.committed), maps.Clone(d.values)}
}

// Session is a process's connection to a database.
type Session struct {
	DB      *Database
	Call    Caller
	Effect  connector.Effect
	Rejects bool // a constraint refuses all rows
}

// Sink returns a connector that makes one transaction in each function.
func (s Session) Sink() connector.Sink[oracle.Row, string] {
	return connector.Sink[oracle.Row, string]{
		Name:       s.DB.URL(),
		Effect:     s.Effect,
		Write:      s.write,
		Commit:     s.commit,
		Cleanup:    s.cleanup,
		Load:       s.load,
		Save:       s.save,
		CommitWith: s.commitWith,
		CheckRedo:  s.checkRedo,
	}
}

func (s Session) write(ctx context.Context, id, attempt string, records iter.Seq[oracle.Row]) (string, error) {
	rows := slices.Collect(records)
	return attempt, update(ctx, s.Call, sched.Call{Name: "db.Write", Target: attempt}, func() error {
		s.DB.staged[stage{id, attempt}] = rows
		return nil
	})
}

func (s Session) commit(ctx context.Context, id string, attempts []string) error {
	return update(ctx, s.Call, sched.Call{Name: "db.Commit", Target: id, Commits: true}, func() error {
		if s.DB.committed[id] {
			return nil
		}
		return s.insert(id, attempts, connector.Change{})
	})
}

// commitWith does not recognise a repeated call. The contract leaves that to the engine.
func (s Session) commitWith(ctx context.Context, id string, attempts []string, c connector.Change) error {
	return update(ctx, s.Call, sched.Call{Name: "db.CommitWith", Target: id, Commits: true}, func() error {
		return s.swap(c, func() error { return s.insert(id, attempts, c) })
	})
}

func (s Session) checkRedo(ctx context.Context, _ string, _ []string, redo connector.Redo) error {
	_, err := request(ctx, s.Call, sched.Call{Name: "db.CheckRedo", Target: redo.Run}, func() ([]taggedRow, error) {
		return s.remaining(&redo)
	})
	return err
}

// remaining returns the rows that stay in a commit. redo is nil unless that is a repair.
func (s Session) remaining(redo *connector.Redo) ([]taggedRow, error) {
	if s.Effect == connector.Replaces || redo != nil && redo.All {
		return nil, nil
	}
	if redo == nil {
		return s.DB.rows, nil
	}
	rest := slices.DeleteFunc(slices.Clone(s.DB.rows), func(r taggedRow) bool { return r.run == redo.Run })
	if int64(len(s.DB.rows)-len(rest)) != redo.Records {
		return nil, connector.Permanent(errors.New("some of the run's rows were deleted"))
	}
	return rest, nil
}

func (s Session) cleanup(ctx context.Context, id string) error {
	return update(ctx, s.Call, sched.Call{Name: "db.Cleanup", Target: id}, func() error {
		maps.DeleteFunc(s.DB.staged, func(at stage, _ []oracle.Row) bool { return at.id == id })
		delete(s.DB.committed, id)
		return nil
	})
}

func (s Session) load(ctx context.Context, key string) ([]byte, error) {
	return request(ctx, s.Call, sched.Call{Name: "db.Load", Target: key}, func() ([]byte, error) {
		return slices.Clone(s.DB.values[key]), nil
	})
}

func (s Session) save(ctx context.Context, c connector.Change) error {
	return update(ctx, s.Call, sched.Call{Name: "db.Save", Target: c.Key}, func() error {
		return s.swap(c, func() error { return nil })
	})
}

// swap makes a change together with another one, which must have no effect if it fails.
func (s Session) swap(c connector.Change, other func() error) error {
	if !bytes.Equal(s.DB.values[c.Key], c.Old) {
		return connector.ErrConflict
	}
	if err := other(); err != nil {
		return err
	}
	s.DB.values[c.Key] = slices.Clone(c.New)
	return nil
}

func (s Session) insert(id string, attempts []string, c connector.Change) error {
	var added []taggedRow
	for _, attempt := range attempts {
		rows, ok := s.DB.staged[stage{id, attempt}]
		if !ok {
			return connector.ErrNotStaged
		}
		for _, r := range rows {
			added = append(added, taggedRow{r, c.Run})
		}
	}
	if s.Rejects {
		return connector.Permanent(errors.New("the rows violate a constraint"))
	}
	rest, err := s.remaining(c.Redo)
	if err != nil {
		return err
	}
	s.DB.rows, s.DB.committed[id] = append(rest, added...), true
	return nil
}
