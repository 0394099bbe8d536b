package postgres

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"math/rand/v2"
	"reflect"
	"sync/atomic"

	"fletch/connector"
	"fletch/engine"
)

// Write appends records to an existing table, whose name is written as in SQL. The options Replace and Upsert change that. Readers of the
// table see all of the job's rows or none, and each row once, whatever fails. Columns that T has no fields for get their defaults.
//
// Until the job ends, the rows are in a staging table. So the user must be allowed to create tables in the table's schema, or in the one
// that StagingSchema names. A record with a value that does not fit its column fails like a record on which a function panics.
//
// To warn of an emptied table, a job with state looks for one row. It skips that if the user lacks SELECT on all rows,
// the table is locked against readers, or the query takes more than a second.
func Write[T any](in engine.Dataset[T], url, table string, options ...WriteOption) {
	connector.Write(in, newSink[T](url, table, options...))
}

// sink is the part of a Write that does not depend on the type of its records.
type sink struct {
	url, table    string
	fields        []field
	replace       bool
	cascade       bool
	keys          []string // of an upsert
	newer         string   // the column of KeepNewer, or empty
	runColumn     string   // empty without RunColumn
	connections   int
	stagingSchema string // empty for the default

	blocked atomic.Pointer[blockedCommit] // the latest try in this process; nil if it has not timed out
	renewed atomic.Pointer[renewal]       // the latest one in this process, or nil
	term    atomic.Int64                  // of the job's lease, as a time.Duration; zero until this process has renewed it
}

// receipt identifies the rows of one attempt in the staging table.
type receipt struct {
	Tag, Rows int64
	// Table is the staging table's OID. A process that was cut off may create the table again after the clean-up, and then commit. If the
	// job has no rows, their number would not give that away, and Replace would empty the target a second time.
	Table uint32
	// Schema is that of the target. The run that commits may have another search path, even with the same URL.
	Schema string
}

func newSink[T any](url, table string, options ...WriteOption) connector.Sink[T, receipt] {
	fields, err := fieldsOf(reflect.TypeFor[T]())
	s := &sink{url: url, table: table, fields: fields, connections: defaultConnections}
	for _, o := range options {
		err = cmp.Or(err, o.applyWrite(s))
	}
	if s.newer != "" && s.keys == nil {
		err = cmp.Or(err, errors.New("the option KeepNewer needs the option Upsert"))
	}
	if table == "" {
		err = errors.New("no table is given")
	}
	return connector.Sink[T, receipt]{
		Name: "table " + table, Begin: s.begin, Cleanup: s.cleanup, Concurrency: s.connections, Err: cmp.Or(checkURL(url), err),
		Address: url, Effect: s.effect(), Load: s.load, Save: s.save, Contents: s.contents, Renew: s.renew,
		CommitWith: s.commit, CheckRedo: s.checkRedo,
		Commit: func(ctx context.Context, id string, receipts []receipt) error {
			return s.commit(ctx, id, receipts, connector.Change{})
		},
		Check: func(ctx context.Context) (func(T) error, error) {
			var record T
			check, err := s.check(ctx, &record)
			return func(r T) error {
				record = r
				return check()
			}, err
		},
		Write: func(ctx context.Context, id, _ string, records iter.Seq[T]) (receipt, error) {
			var record T
			return s.write(ctx, id, &record, func(next func() bool) {
				for record = range records {
					if !next() {
						return
					}
				}
			})
		},
	}
}

func (s *sink) effect() connector.Effect {
	switch {
	case s.replace:
		return connector.Replaces
	case s.keys != nil:
		return connector.Upserts
	}
	return connector.Appends
}

func (s *sink) begin(ctx context.Context, id string) error {
	var abandoned []string
	err := s.step(ctx, func(tx session) error {
		to, err := s.findTarget(ctx, tx, writing)
		if err != nil {
			return err
		}
		if err := to.checkColumns(ctx, tx); err != nil {
			return err
		}
		staged, err := createStaging(ctx, tx, id, s.stagingSchema, to)
		if err != nil {
			return err
		}
		if err := to.checkStatements(ctx, tx, staged); err != nil {
			return err
		}
		abandoned, err = findAbandoned(ctx, tx, id)
		return err
	})
	for _, name := range abandoned {
		s.step(ctx, func(tx session) error { return dropAbandoned(ctx, tx, name) }) //nolint:errcheck // the next job tries again
	}
	return err
}

// write stages records. The function records puts each of them where the pointer record points, and calls its argument.
func (s *sink) write(ctx context.Context, id string, record any, records func(func() bool)) (receipt, error) {
	r := receipt{Tag: rand.Int64()}
	err := s.transact(ctx, taskPatience, func(tx session) error {
		staged, err := findStaging(ctx, tx, id)
		if err != nil {
			return err
		}
		r.Table = staged.oid
		to, err := s.findTarget(ctx, tx, writing)
		if err == nil {
			r.Schema, err = to.schema, staged.checkTypes(ctx, tx, to.columns)
		}
		if err == nil {
			r.Rows, err = staged.copy(ctx, tx, r.Tag, to.columns, record, records)
		}
		return err
	})
	return r, err
}

// check returns a function that says why the record that a pointer points to can't be written.
func (s *sink) check(ctx context.Context, record any) (func() error, error) {
	var to *target
	err := s.transact(ctx, taskPatience, func(tx session) (err error) {
		to, err = s.findTarget(ctx, tx, checking)
		return err
	})
	if err != nil {
		return nil, err
	}
	values := valuesOf(record, to.columns)
	var buffer []byte
	return func() (err error) {
		for i := 0; i < len(values) && err == nil; i++ {
			buffer, err = to.columns[i].write(buffer[:0], values[i])
		}
		return err
	}, nil
}

func (s *sink) cleanup(ctx context.Context, id string) error {
	return s.step(ctx, func(tx session) error { return dropStaging(ctx, tx, id) })
}
