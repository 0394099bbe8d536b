package connectortest

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"iter"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"fletch/connector"
	"fletch/engine"
)

// database is a destination in memory whose sink has state and leases. The sink is correct apart from its bug.
type database struct {
	store  // for its bug, its requests and its rows
	effect connector.Effect
	jobs   map[string]*staging
	values map[string][]byte
	runs   map[int]string // of each row
	locked bool           // between the two requests of a CommitWith that needs two
}

type staging struct {
	attempts  map[string][]int
	committed bool
	decided   bool
	expires   time.Time // zero before the first Renew
}

// transact is a request that may fail.
func (d *database) transact(ctx context.Context, f func() error) (err error) {
	if lost := d.request(ctx, func() { err = f() }); lost != nil {
		return lost
	}
	return err
}

func (d *database) sink(*engine.Job) connector.Sink[int, string] {
	sink := connector.Sink[int, string]{
		Name: "a database", Effect: d.effect, Begin: d.begin, Write: d.write, Cleanup: d.cleanup,
		Load: d.load, Save: d.save, CommitWith: d.commitWith, Contents: d.contents, Renew: d.renew,
		CheckRedo: d.checkRedo,
		Commit: func(ctx context.Context, id string, receipts []string) error {
			return d.transact(ctx, func() error { return d.commit(id, receipts) })
		},
	}
	switch d.bug {
	case "does not declare its effect":
		sink.Effect = connector.Appends
	case "lacks Contents":
		sink.Contents = nil
	case "claims to upsert":
		sink.Effect = connector.Upserts
	case "keeps values in a variable":
		own := &database{values: map[string][]byte{}}
		sink.Load, sink.Save = own.load, own.save
	}
	return sink
}

func (d *database) begin(ctx context.Context, id string) error {
	return d.request(ctx, func() {
		for other, s := range d.jobs {
			dead := !s.expires.IsZero() && (time.Now().After(s.expires) || d.bug == "ignores the term")
			switch {
			case other == id || !dead || s.decided && d.bug != "ignores Decided":
			case d.bug == "empties a dead job's attempts":
				for attempt := range s.attempts {
					s.attempts[attempt] = nil
				}
			default:
				delete(d.jobs, other)
			}
		}
		if d.jobs[id] == nil {
			d.jobs[id] = &staging{attempts: map[string][]int{}}
		}
	})
}

func (d *database) renew(ctx context.Context, id string, lease connector.Lease) error {
	return d.request(ctx, func() {
		if d.jobs[id] == nil && d.bug == "creates a lease" {
			d.jobs[id] = &staging{}
		}
		if s := d.jobs[id]; s != nil {
			s.expires, s.decided = time.Now().Add(lease.Term), lease.Decided || s.decided && d.bug != "resets Decided"
		}
	})
}

func (d *database) write(ctx context.Context, id, attempt string, records iter.Seq[int]) (string, error) {
	rows := slices.Collect(records)
	return attempt, d.transact(ctx, func() error {
		if d.jobs[id] == nil {
			return errors.New("no staging")
		}
		d.jobs[id].attempts[attempt] = rows
		return nil
	})
}

// rowsOf returns the staged rows of receipts.
func (d *database) rowsOf(id string, receipts []string) (rows []int, err error) {
	for _, attempt := range receipts {
		some, ok := cmp.Or(d.jobs[id], &staging{}).attempts[attempt]
		if !ok && d.bug == "does not wrap ErrNotStaged" {
			return nil, errors.New("not staged")
		} else if !ok {
			return nil, connector.ErrNotStaged
		}
		rows = append(rows, some...)
	}
	return rows, nil
}

func (d *database) commit(id string, receipts []string) error {
	rows, err := d.rowsOf(id, receipts)
	if err != nil || d.jobs[id].committed {
		return err
	}
	d.jobs[id].committed = true
	d.rows = slices.DeleteFunc(d.rows, func(row int) bool {
		return d.effect == connector.Replaces || d.effect == connector.Upserts && slices.Contains(rows, row)
	})
	if d.rows = append(d.rows, rows...); d.bug == "replaces the values too" {
		clear(d.values)
	}
	return nil
}

func (d *database) cleanup(ctx context.Context, id string) error {
	return d.request(ctx, func() {
		if delete(d.jobs, id); d.bug == "cleans up the values" {
			clear(d.values)
		}
	})
}

func (d *database) key(key string) string {
	switch d.bug {
	case "shortens keys":
		return key[:min(len(key), 63)]
	case "ignores the case of keys":
		return strings.ToLower(key)
	}
	return key
}

func (d *database) load(ctx context.Context, key string) (value []byte, err error) {
	err = d.transact(ctx, func() error {
		if value = d.values[d.key(key)]; value == nil && d.bug == "fails without a value" {
			return errors.New("no rows")
		}
		return nil
	})
	return value, err
}

func (d *database) contents(ctx context.Context) (connector.Contents, error) {
	contents := connector.NoRecords
	err := d.request(ctx, func() {
		switch {
		case d.bug == "finds no records":
		case len(d.rows) > 0, d.bug == "counts staged records" && len(d.jobs) > 0:
			contents = connector.SomeRecords
		}
	})
	return contents, err
}

func (d *database) compare(c connector.Change) error {
	switch is := d.values[d.key(c.Key)]; {
	case bytes.Equal(is, c.Old) && (d.bug != "counts changed rows" || len(is) == 0 || !bytes.Equal(is, c.New)),
		d.bug == "overwrites if it expects no value" && len(c.Old) == 0,
		d.bug == "deletes without comparing" && len(c.New) == 0,
		d.bug == "accepts a value that is stored already" && len(is) > 0 && bytes.Equal(is, c.New):
		return nil
	case d.bug == "does not wrap ErrConflict":
		return errors.New("changed")
	}
	return connector.ErrConflict
}

func (d *database) put(c connector.Change) {
	value := bytes.Clone(c.New)
	switch {
	case d.bug == "does not delete" && len(value) == 0, d.bug == "keeps no value with a run's name" && bytes.Contains(value, []byte("scheduled")):
		return
	case d.bug == "stores text":
		value = bytes.ToValidUTF8(value, nil)
	case d.bug == "cuts values":
		value = value[:min(len(value), 1<<16)]
	}
	d.values[d.key(c.Key)] = value
}

// comparesEarly reports whether a call compares the value only in a request before the one that writes it.
func (d *database) comparesEarly(call string, c connector.Change) bool {
	return d.bug == call+" locks no missing value" && len(c.Old) == 0 || d.bug == call+" locks no value" && len(c.Old) > 0
}

func (d *database) save(ctx context.Context, c connector.Change) error {
	if err := d.transact(ctx, func() error { return d.compare(c) }); err != nil {
		return err
	}
	latency() // all racing calls have compared
	if err := d.transact(ctx, func() error {
		if err := d.compare(c); err != nil && !d.comparesEarly("Save", c) {
			return err
		}
		if d.put(c); d.bug == "writes a value in two steps" && len(c.New) > 0 {
			d.values[c.Key] = c.New[:1]
		}
		return nil
	}); err != nil {
		return err
	}
	return d.request(ctx, func() {
		if d.bug == "writes a value in two steps" {
			d.put(c)
		}
	})
}

func (d *database) commitWith(ctx context.Context, id string, receipts []string, c connector.Change) error {
	var rows []int
	if err := d.transact(ctx, func() (err error) {
		switch rows, err = d.rowsOf(id, receipts); {
		case d.bug == "commits before it compares":
			err = d.commit(id, receipts)
		case d.bug == "marks a conflict as committed" && d.compare(c) != nil && err == nil:
			d.jobs[id].committed = true
		case d.bug == "stores the value without staged data" && err != nil && d.compare(c) == nil:
			d.put(c)
		}
		return cmp.Or(err, d.compare(c))
	}); err != nil || d.bug == "returns early without records" && len(rows) == 0 {
		return err
	}
	latency() // all racing calls have compared, and a Cleanup that has started at the first request comes before the second
	if err := d.transact(ctx, func() error {
		if d.locked {
			return errors.New("the value is locked")
		}
		if err := d.compare(c); err != nil && !d.comparesEarly("CommitWith", c) {
			return err
		}
		if d.bug == "commits all attempts" {
			receipts = slices.Collect(maps.Keys(d.jobs[id].attempts))
		}
		if err := d.checkOthers(c.Redo); err != nil && d.bug != "overlooks others' rows in the commit" {
			return err
		}
		d.assign(rows, c)
		if err := d.commit(id, receipts); err != nil && d.bug != "checks the receipts early" {
			return err
		}
		if d.locked = d.bug == "stores the value afterwards"; !d.locked && d.bug != "forgets the value" {
			d.put(c)
		}
		return nil
	}); err != nil {
		return err
	}
	return d.request(ctx, func() {
		if d.locked {
			d.locked = false
			d.put(c)
		}
	})
}

func databaseWith(bug string, effect connector.Effect) func(*testing.T) Sink[int, string] {
	return func(*testing.T) Sink[int, string] {
		d := &database{bug: bug, effect: effect, jobs: map[string]*staging{}, values: map[string][]byte{}}
		d.runs = map[int]string{}
		return Sink[int, string]{
			New:     d.sink,
			Records: []int{1, 2, 3, 4, 5, 6},
			Visible: func() ([]int, error) { return d.rows, nil },
			Staged:  func() ([]string, error) { return slices.Collect(maps.Keys(d.jobs)), nil },
		}
	}
}

func TestCorrectSinksWithState(t *testing.T) {
	for _, effect := range []connector.Effect{connector.Appends, connector.Upserts, connector.Replaces} {
		expectFailure(t, "", "", func(run runner) { testSink(run, databaseWith("", effect)) })
	}
	expectFailure(t, "", "", func(run runner) {
		testSink(withoutSlowRules(run, ""), databaseWith("lacks Contents", connector.Appends))
	})
}

// withoutSlowRules leaves out the rules with large values or real jobs, except the one that a sink is meant to break.
func withoutSlowRules(run runner, broken string) runner {
	return func(name string, try func(*check)) bool {
		return name != broken && (name == "values" || strings.HasPrefix(name, "real ")) || run(name, try)
	}
}

func TestBrokenSinksWithState(t *testing.T) {
	const appends, replaces = connector.Appends, connector.Replaces
	broken := map[string]bool{}
	for _, c := range []struct {
		bug        string
		effect     connector.Effect
		rule, text string
	}{
		{"does not declare its effect", replaces, "Effect", "wrong after a second job: 4 missing"},
		{"claims to upsert", appends, "Effect", "wrong after a second job: 2 unexpected"},
		{"fails without a value", appends, "Load without a value", "Load has failed"},
		{"keeps values in a variable", appends, "Save", `returns "" (0 bytes) after Save, and not "first"`},
		{"does not delete", appends, "Save", `returns "second"`},
		{"counts changed rows", appends, "Save", "Save has failed"},
		{"does not wrap ErrConflict", appends, "conflict in Save", "has returned changed, and not ErrConflict"},
		{"overwrites if it expects no value", appends, "conflict in Save", `from "" to "b"`},
		{"deletes without comparing", appends, "conflict in Save", "deletes a missing value"},
		{"accepts a value that is stored already", appends, "conflict in Save", `from "" to "a"`},
		{"shortens keys", appends, "keys", "k2\") returns"},
		{"ignores the case of keys", appends, "keys", `Load("A") returns "a"`},
		{"stores text", appends, "values", "(8 bytes) after Save"},
		{"cuts values", appends, "values", "(65536 bytes) after Save"},
		{"Save locks no missing value", appends, "concurrent Save", `has returned <nil> for the value "0 0`},
		{"Save locks no value", appends, "concurrent Save", `has returned <nil> for the value "0 1`},
		{"writes a value in two steps", appends, "crash in Save", `returns "n" (1 bytes) after an interrupted Save`},
		{"cleans up the values", appends, "values outlast jobs", "after Commit and Cleanup"},
		{"replaces the values too", replaces, "values outlast jobs", "after Commit and Cleanup"},
		{"commits all attempts", appends, "CommitWith", "wrong after Commit: 6 unexpected"},
		{"forgets the value", appends, "CommitWith", "which has not stored the new value"},
		{"returns early without records", appends, "CommitWith without records", `returns "" (0 bytes) after CommitWith`},
		{"commits before it compares", appends, "conflict in CommitWith", "has changed the visible records"},
		{"marks a conflict as committed", appends, "conflict in CommitWith", "after a conflict and another CommitWith: 4 missing"},
		{"CommitWith locks no missing value", appends, "CommitWith of two jobs", "has returned <nil> for the value"},
		{"CommitWith locks no value", appends, "CommitWith of two later jobs", "has returned <nil> for the value"},
		{"does not wrap ErrNotStaged", appends, "missing staged data", "and not ErrNotStaged"},
		{"stores the value without staged data", appends, "missing staged data", `returns "new" (3 bytes) after CommitWith after Cleanup`},
		{"stores the value afterwards", appends, "crash in CommitWith", "which has not stored the new value"},
		{"checks the receipts early", appends, "CommitWith during Cleanup", "which has stored the new value: 4 missing"},
		{"counts staged records", appends, "Contents", "NoRecords after Save and Write"},
		{"finds no records", appends, "Contents", "SomeRecords after CommitWith"},
		{"keeps no value with a run's name", appends, "real runs", "the job has failed"},
		{"ignores the term", appends, "Renew", "the staged records are gone"},
		{"creates a lease", appends, "stale Renew", "a stale Renew has left something staged"},
		{"ignores Decided", appends, "decided commit", "the staged records are gone"},
		{"resets Decided", appends, "decided commit", "the staged records are gone"},
		{"empties a dead job's attempts", appends, "expired lease", "has returned nil: 4 missing"},
	} {
		broken[c.rule] = true
		t.Run(c.bug, func(t *testing.T) {
			expectFailure(t, c.rule, c.text, func(run runner) { testSink(withoutSlowRules(run, c.rule), databaseWith(c.bug, c.effect)) })
		})
	}
	for _, r := range slices.Concat(stateRules[int, string](), leaseRules[int, string]()) {
		if !broken[r.name] {
			t.Errorf("no sink breaks the rule %q", r.name)
		}
	}
}
