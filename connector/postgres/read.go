package postgres

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgtype"

	"fletch/connector"
	"fletch/engine"
)

// Relation is what Read reads: a Table or a Query.
type Relation struct {
	table, query string // one is empty
	args         []any
}

// Table is a table or a view. Its name is written as in SQL: orders, shop.orders or "Order Lines".
func Table(name string) Relation { return Relation{table: name} }

// Query is the result of a SELECT. The arguments are its parameters $1, $2 and so on. It runs once for each attempt of each split, and must
// return the same rows from the same snapshot. So it must not depend on now(), random(), or a LIMIT without a total order.
func Query(sql string, args ...any) Relation {
	return Relation{query: strings.TrimRight(sql, "; \t\r\n"), args: args}
}

// Read returns the rows of a table or a query, in no particular order. It reads only the columns that T has fields for. All rows are from
// one snapshot, whatever is written meanwhile. If that snapshot is lost, the job discards what it has read, and begins with a new one.
func Read[T any](job *engine.Job, url string, from Relation, options ...ReadOption) engine.Dataset[T] {
	inJob := readOption(func(s *source) error { s.job = job; return nil })
	return connector.Read(job, newSource[T](url, from, append(slices.Clip(options), inJob)...))
}

// source is the part of a Read that does not depend on the type of its records.
type source struct {
	Relation
	url         string
	fields      []field
	condition   string
	splitBy     string
	repeatable  bool
	visibleRows bool
	connections int
	gate        *gate
	job         *engine.Job // nil outside a job
}

// split is the rows of a snapshot that meet a condition.
type split struct {
	Snapshot snapshot
	Range    string // in SQL
	NoPolicy bool   `json:",omitempty"` // none applies to the statement itself, and none may apply to its functions
}

func newSource[T any](url string, from Relation, options ...ReadOption) connector.Source[T, split] {
	fields, err := fieldsOf(reflect.TypeFor[T]())
	s := &source{Relation: from, url: url, fields: fields, connections: defaultConnections, gate: newGate()}
	for _, o := range options {
		err = cmp.Or(err, o.applyRead(s))
	}
	name := "table " + from.table
	if from.query != "" {
		name = "query"
	} else if from.table == "" {
		err = errors.New("no table or query is given")
	}
	return connector.Source[T, split]{
		Name: name, Options: s.signature(), Plan: s.plan, Concurrency: s.connections, Err: cmp.Or(checkURL(url), err),
		Read: func(ctx context.Context, part split, emit func(T) error) error {
			var record T
			return s.read(ctx, part, &record, func() error { return emit(record) })
		},
	}
}

// signature returns a text that differs for sources that select different rows.
func (s *source) signature() string {
	words, types := []string{s.url, s.query, s.condition}, pgtype.NewMap()
	for _, arg := range s.args {
		text, err := types.Encode(0, pgtype.TextFormatCode, arg, []byte("=")) // nil for NULL
		if err != nil {                                                       // only the server knows its type
			text, err = json.Marshal(arg)
		}
		if err != nil {
			text = fmt.Appendf(nil, "%#v", arg)
		}
		words = append(words, string(text))
	}
	return fmt.Sprintf("%q", words)
}

func (s *source) plan(ctx context.Context) ([]connector.Split[split], error) {
	holder, err := begin(ctx, s.url, 0, beginHolder)
	if err != nil {
		return nil, err
	}
	var splits []connector.Split[split]
	err = briefly(ctx, s.url, holder, func() (err error) {
		splits, err = s.planIn(ctx, holder)
		return err
	})
	if err != nil {
		holder.close()
		return nil, classify(err)
	}
	go hold(ctx, holder)
	return splits, nil
}

func (s *source) planIn(ctx context.Context, holder session) ([]connector.Split[split], error) {
	if _, err := s.prepare(ctx, holder); err != nil {
		return nil, err
	}
	snap, err := exportSnapshot(ctx, holder)
	if err != nil {
		return nil, err
	}
	// A schema may have been renamed in between. Readers notice only what happens after the snapshot.
	sel, err := s.prepare(ctx, holder)
	if err != nil {
		return nil, err
	}
	var noPolicy bool
	if !s.visibleRows {
		if noPolicy, err = sel.checkAllVisible(ctx, holder); err != nil {
			return nil, err
		}
	}
	ranges, err := s.divide(ctx, holder, sel)
	if err != nil {
		return nil, err
	}
	return each(ranges, func(r string) connector.Split[split] {
		part := split{Snapshot: snap, Range: r, NoPolicy: noPolicy}
		return connector.Split[split]{Value: part, Bytes: int64(min(sel.bytes(), 1e18)) / int64(len(ranges))}
	}), nil
}

// sinks returns the types of the records that the job writes to connectors. Which of them share the source's stage or server is not known here.
func (s *source) sinks() (records []reflect.Type) {
	if s.job == nil {
		return nil
	}
	for _, op := range s.job.Program() {
		if op.Sink != nil && op.Connector != nil {
			records = append(records, op.Out.Type)
		}
	}
	return records
}

// writtenTypes returns the types of the fields that the job writes to connectors.
func (s *source) writtenTypes() (types []reflect.Type) {
	for _, record := range s.sinks() {
		if record.Kind() == reflect.Struct {
			types = append(types, each(appendFields(nil, record, nil), func(f field) reflect.Type { return f.typ })...)
		}
	}
	return types
}

// read decodes each row of a split into the record that a pointer points to, and calls emit.
func (s *source) read(ctx context.Context, part split, record any, emit func() error) error {
	reader, leave, err := s.gate.enter(ctx, s.url, part.Snapshot, len(s.sinks()))
	if err != nil {
		return err
	}
	defer leave()
	return classify(s.readIn(ctx, reader, part, record, emit))
}

func (s *source) readIn(ctx context.Context, reader session, part split, record any, emit func() error) error {
	sel, err := s.prepare(ctx, reader)
	if _, refused := errors.AsType[refusal](err); refused || isPermanent(err) { // it has worked for the plan, so the catalog has changed
		return fmt.Errorf("%w: %s", connector.ErrPlanLost, err.Error())
	} else if err != nil {
		return err
	}
	if err := part.Snapshot.verify(ctx, reader); err != nil {
		return err
	}
	verified, err := sel.verifyNames(ctx, reader, nil)
	if err != nil {
		return err
	}
	if part.NoPolicy {
		if _, err := reader.Exec(ctx, refusePolicies); err != nil {
			return err
		}
	}
	if err := sel.scan(ctx, reader, part.Range, s.writtenTypes(), record, emit); err != nil {
		return explainPolicy(err)
	}
	if !s.visibleRows && !part.NoPolicy { // by now, the statement's functions have locked their tables
		if err := checkLockedVisible(ctx, reader); err != nil {
			return err
		}
	}
	_, err = sel.verifyNames(ctx, reader, verified) // the scan has resolved the names again, and so have the functions that it has called
	return err
}
