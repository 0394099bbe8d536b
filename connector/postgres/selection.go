package postgres

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"

	"github.com/jackc/pgx/v5"
)

// selection is a source whose names and types have been resolved.
type selection struct {
	table   table // zero for a query
	all     []column
	columns []column // those that have fields
	from    string   // the clauses FROM and WHERE
	args    []any
	size    struct { // as the server estimates it
		Rows  float64 `json:"Plan Rows"`
		Width float64 `json:"Plan Width"`
	}
}

// prepare checks columns, types and rights. Having the server plan the statement also locks all its tables in ACCESS SHARE mode, even
// those behind a view or in a query, which LOCK TABLE could not name.
func (s *source) prepare(ctx context.Context, in session) (sel *selection, err error) {
	sel = &selection{args: s.args}
	item := "(\n" + s.query + "\n) AS query" // the text may end with a comment
	if s.query == "" {
		if sel.table, err = findTable(ctx, in, s.table); err != nil {
			return nil, err
		}
		item = sel.table.name
	}
	sel.from = " FROM " + item + " WHERE (\n" + cmp.Or(s.condition, "true") + "\n)"
	if sel.all, err = describe(ctx, in, item); err != nil {
		return nil, err
	}
	if sel.columns, err = bind(ctx, in, sel.all, s.fields, reading); err != nil {
		return nil, err
	}
	if s.query == "" {
		if err := sel.table.checkRight(ctx, in, "SELECT", namesOf(sel.columns)); err != nil {
			return nil, err
		}
	}
	return sel, sel.explain(ctx, in)
}

func (sel *selection) explain(ctx context.Context, in session) error {
	plans := []struct{ Plan any }{{&sel.size}}
	var text []byte
	err := in.QueryRow(ctx, "EXPLAIN (FORMAT JSON) "+sel.statement("true"), sel.args...).Scan(&text)
	switch {
	case err == nil:
		return json.Unmarshal(text, &plans)
	case code(err) == "" && ctx.Err() == nil && !in.IsClosed():
		return refuse("the arguments don't match the parameters: %w", err)
	}
	return err
}

func (sel *selection) bytes() float64 { return sel.size.Rows * sel.size.Width }

func (sel *selection) statement(condition string) string {
	list := commas(sel.columns, func(c column) string {
		if text := c.typ.textType(); text != "" {
			return quote(c.name) + "::" + text
		}
		return quote(c.name)
	})
	return fmt.Sprintf("SELECT %s%s AND (%s)", list, sel.from, condition)
}

// scan uses a SELECT with binary results, because COPY takes no parameters.
//
// If a field can't tell JSON's null from NULL, that is an error only if the job writes fields of its type, and so
// may store another value.
func (sel *selection) scan(ctx context.Context, in session, condition string, written []reflect.Type, record any, emit func() error) error {
	ctx, cancel := context.WithCancel(ctx)
	rows := in.rows(ctx, sel.statement(condition), slices.Concat([]any{pgx.QueryResultFormats{pgx.BinaryFormatCode}}, sel.args)...)
	defer rows.Close()
	defer cancel() // first, or Close would read all remaining rows
	values := valuesOf(record, sel.columns)
	for rows.Next() {
		row := rows.RawValues()
		if len(row) != len(values) {
			return errMalformed
		}
		for i := range sel.columns {
			c := &sel.columns[i]
			err := c.codec.read(row[i], values[i])
			if err != nil && (!errors.Is(err, errReadAsNull) || slices.Contains(written, c.field.typ)) {
				return c.fail(err)
			}
		}
		if err := emit(); err != nil {
			return err
		}
	}
	return rows.Err()
}
