package postgres

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgtype"
)

// stamp is a value of the column of RunColumn.
type stamp struct {
	run string // empty if no known run has written the row
	// shared says that the row has overwritten another writer's, or that another writer's record has lost against it.
	// That value is gone, so no redo may take the row back.
	shared bool
}

const sharedSuffix = " +"

// escapeRun adds a space to the rare name that could be mistaken for a shared stamp, or for an escaped name.
func escapeRun(run string) string {
	if strings.HasSuffix(strings.TrimRight(run, " "), sharedSuffix) {
		return run + " "
	}
	return run
}

func parseStamp(text string) stamp {
	run, shared := strings.CutSuffix(text, sharedSuffix)
	return stamp{run, shared}
}

// sql returns the stamp that a commit gives its rows.
func (s stamp) sql() string {
	switch {
	case s.run == "":
		return "NULL"
	case s.shared:
		return literal(s.run + sharedSuffix)
	}
	return literal(s.run)
}

// bindRunColumn finds the column of RunColumn. A limit on its length would fail only in the commit.
func (t *target) bindRunColumn(all []column, name string) error {
	c, err := find(all, name)
	if err != nil {
		return fmt.Errorf("the table needs a text column for RunColumn: %w", err)
	}
	t.runColumn = c.name
	if slices.Contains(namesOf(t.columns), t.runColumn) {
		return refuse(`the commit sets column %q of RunColumn: remove its field, or tag it fletch:"-"`, t.runColumn)
	}
	if c.declared.oid != pgtype.TextOID && c.declared != (typeID{pgtype.VarcharOID, -1}) {
		return refuse("column %q of RunColumn needs the type text", t.runColumn)
	}
	return nil
}

// withRunColumn adds the column of RunColumn, if there is one, to some names.
func (t *target) withRunColumn(names []string) []string {
	if t.runColumn == "" {
		return names
	}
	return append(slices.Clip(names), t.runColumn)
}

// storedStamp returns an expression for the stamp of the row "stored". It is never NULL.
func (t *target) storedStamp() string {
	return "coalesce(stored." + quote(t.runColumn) + `, '') COLLATE "C"`
}

// writtenBy returns a condition in SQL: one of these runs has written the row "stored".
func (t *target) writtenBy(runs ...string) string {
	stamps := commas(runs, func(run string) string { return literal(run) + ", " + literal(run+sharedSuffix) })
	return t.storedStamp() + " = ANY (ARRAY[" + stamps + "]::text[])"
}

// unsharedRows returns the clauses that select the rows which only the run has written. They can use an index.
func (t *target) unsharedRows() string {
	return " FROM " + t.name + " AS stored WHERE stored." + quote(t.runColumn) + " = " + literal(t.run)
}

// countStamps counts the rows that the table has of each run.
func (t *target) countStamps(ctx context.Context, tx session) (tally, error) {
	type group struct {
		Stamp string
		Rows  int64
	}
	groups, err := structs[group](ctx, tx, "SELECT "+t.storedStamp()+", count(*) FROM "+t.name+" AS stored GROUP BY 1")
	found := tally{}
	for _, g := range groups {
		found.addRows(parseStamp(g.Stamp), g.Rows)
	}
	return found, err
}
