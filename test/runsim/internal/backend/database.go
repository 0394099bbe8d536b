package backend

import (
	"bytes"
	"cmp"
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
	staged    map[stage][]Row
	committed map[string]bool // by ID
	values    map[string][]byte
	upserted  map[string]int // how many rows of each run have been written over
}

// taggedRow is a row with the column that names its run.
type taggedRow struct {
	Row
	run string
}

type stage struct{ id, attempt string }

// NewDatabase returns an empty database.
func NewDatabase(name string) *Database {
	return &Database{name, nil, map[stage][]Row{}, map[string]bool{}, map[string][]byte{}, map[string]int{}}
}

// URL implements Output.
func (d *Database) URL() string { return "database " + d.name }

// Rows implements Output.
func (d *Database) Rows() (rows []oracle.Row, _ error) {
	for _, r := range d.rows {
		rows = append(rows, r.Seen())
	}
	return rows, nil
}

// Stages reports whether it has staged rows of a run.
func (d *Database) Stages(run string) bool {
	return slices.ContainsFunc(slices.Concat(slices.Collect(maps.Values(d.staged))...), func(r Row) bool {
		return r.Run == run
	})
}

// HasState reports whether it has a ledger.
func (d *Database) HasState() bool { return len(d.values["state"]) > 0 }

// Move implements Output.
func (d *Database) Move(name string) { d.name = name }

// Insert adds a row of another program, which has a negative ID.
func (d *Database) Insert(r Row) { d.rows = append(d.rows, taggedRow{Row: r}) }

// Remove implements Output.
func (d *Database) Remove() { *d = *NewDatabase(d.name) }

// Truncate deletes all rows.
func (d *Database) Truncate() {
	d.rows = nil
	clear(d.upserted) // so that a redo brings back no key, as in PostgreSQL
}

// Backup implements Output.
func (d *Database) Backup() (restore func()) {
	backup := d.clone()
	return func() { *d = backup.clone() }
}

func (d *Database) clone() Database {
	return Database{
		d.name, slices.Clone(d.rows), maps.Clone(d.staged), maps.Clone(d.committed), maps.Clone(d.values),
		maps.Clone(d.upserted),
	}
}

// Session is a process's connection to a database.
type Session struct {
	DB      *Database
	Call    Caller
	Effect  connector.Effect
	Rejects bool // a constraint refuses all rows
}

// Sink returns a connector that makes one transaction in each function.
func (s Session) Sink() connector.Sink[Row, string] {
	return connector.Sink[Row, string]{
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

func (s Session) write(ctx context.Context, id, attempt string, records iter.Seq[Row]) (string, error) {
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
		if redo != nil && !redo.ErasesOthers && s.DB.hasOthers(redo) {
			return nil, connector.Permanent(errors.New("it has rows of other programs"))
		}
		return nil, nil
	}
	if redo == nil {
		return s.DB.rows, nil
	}
	rest := slices.DeleteFunc(slices.Clone(s.DB.rows), func(r taggedRow) bool { return r.run == redo.Run })
	if int64(len(s.DB.rows)-len(rest)+s.DB.upserted[redo.Run]) != redo.Records {
		return nil, connector.Permanent(errors.New("some of the run's rows were deleted"))
	}
	return rest, nil
}

// hasOthers reports whether any row is another program's.
func (d *Database) hasOthers(redo *connector.Redo) bool {
	isInserted := func(r taggedRow) bool { return r.ID < 0 }
	return redo.All && int64(len(d.rows)) > redo.Records || slices.ContainsFunc(d.rows, isInserted)
}

func (s Session) cleanup(ctx context.Context, id string) error {
	return update(ctx, s.Call, sched.Call{Name: "db.Cleanup", Target: id}, func() error {
		maps.DeleteFunc(s.DB.staged, func(at stage, _ []Row) bool { return at.id == id })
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
	s.DB.committed[id] = true
	if s.Effect != connector.Upserts {
		s.DB.rows = append(rest, added...)
		return nil
	}
	s.DB.rows = rest
	s.DB.upsert(added, c.Redo)
	return nil
}

// upsert keeps, of the added rows with one ID, that of the latest file.
func (d *Database) upsert(added []taggedRow, redo *connector.Redo) {
	var later []string
	if redo != nil {
		later = redo.Later
		delete(d.upserted, redo.Run)
	}
	slices.SortStableFunc(added, func(a, b taggedRow) int { return cmp.Compare(a.File, b.File) })
	for _, r := range added {
		switch i := slices.IndexFunc(d.rows, func(old taggedRow) bool { return old.ID == r.ID }); {
		case i < 0:
			d.rows = append(d.rows, r)
		case slices.Contains(later, d.rows[i].run):
			d.upserted[r.run]++
		default:
			d.upserted[d.rows[i].run]++
			d.rows[i] = r
		}
	}
}
