package postgres

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"
)

// field is a field of a record.
type field struct {
	name  string // of its column, in any case
	index []int
	typ   reflect.Type
}

// fieldsOf returns the fields of a record. Those of an embedded struct without a tag count as the record's.
func fieldsOf(record reflect.Type) ([]field, error) {
	var fields []field
	if record.Kind() == reflect.Struct {
		fields = appendFields(nil, record, nil)
	}
	if len(fields) == 0 {
		return nil, fmt.Errorf("a record must be a struct with an exported field for each column, and %v is not", record)
	}
	return fields, nil
}

func appendFields(fields []field, t reflect.Type, path []int) []field {
	for f := range t.Fields() {
		name, index := f.Tag.Get("fletch"), slices.Concat(path, f.Index)
		if f.Anonymous && name == "" && f.Type.Kind() == reflect.Struct {
			if more := appendFields(fields, f.Type, index); len(more) > len(fields) {
				fields = more
				continue
			}
		}
		name = cmp.Or(name, f.Name)
		if name != "-" && f.IsExported() {
			fields = append(fields, field{name, index, f.Type})
		}
	}
	return fields
}

// column is a column of the database, and the field that holds it. Only bind sets typ, field and codec.
type column struct {
	name     string
	declared typeID
	notNull  bool // the server would refuse a NULL; only set in a target
	typ      *dataType
	field    field
	codec    codec
}

// write appends a value after its length.
func (c *column) write(to []byte, from reflect.Value) ([]byte, error) {
	if c.notNull && c.codec.isNull != nil && c.codec.isNull(from) {
		return nil, c.fail(errors.New("the value is NULL, which violates the not-null constraint"))
	}
	to, err := c.codec.write(to, from)
	if err != nil {
		return nil, c.fail(err)
	}
	return to, nil
}

// cast converts an expression for a staged value to the column's type. It leaves out the modifier, to which a cast would truncate.
func (c *column) cast(staged string) string {
	if c.typ.textType() != "" {
		return staged + "::" + c.typ.name
	}
	return staged
}

// fail returns the error for a value that does not fit.
func (c *column) fail(err error) error {
	return refuse("column %q (%s, as %v): %w", c.name, c.typ.name, c.field.typ, err)
}

// describe returns the columns of an item of a FROM clause. It needs no privileges.
func describe(ctx context.Context, s session, from string) (columns []column, _ error) {
	statement, err := s.PgConn().Prepare(ctx, "", "SELECT * FROM "+from, nil)
	if err != nil {
		return nil, err
	}
	for _, f := range statement.Fields {
		columns = append(columns, column{name: f.Name, declared: typeID{f.DataTypeOID, f.TypeModifier}})
	}
	return columns, nil
}

// listColumns returns the columns of a relation. Its OID and the columns' notNull are expressions, which may use $1.
func listColumns(ctx context.Context, s session, relation, notNull string, arg uint32) ([]column, error) {
	rows := s.rows(ctx, `
		SELECT attname::text, atttypid, atttypmod, `+notNull+`
		FROM pg_attribute WHERE attrelid = `+relation+` AND attnum > 0 AND NOT attisdropped ORDER BY attnum`, arg)
	return pgx.CollectRows(rows, func(row pgx.CollectableRow) (c column, err error) {
		err = row.Scan(&c.name, &c.declared.oid, &c.declared.modifier, &c.notNull)
		return c, err
	})
}

// bind returns the column of each field, and checks that values can move between them in the given direction.
func bind(ctx context.Context, s session, all []column, fields []field, d direction) (bound []column, _ error) {
	types := map[typeID]*dataType{}
	for _, f := range fields {
		c, err := find(all, f.name)
		if err != nil {
			return nil, fmt.Errorf(`%w; give the field a tag such as fletch:"name", or fletch:"-" to leave it out`, err)
		}
		if slices.Contains(namesOf(bound), c.name) {
			return nil, refuse("column %q has two fields", c.name)
		}
		if types[c.declared] == nil {
			if types[c.declared], err = lookUpType(ctx, s, c.declared); err != nil {
				return nil, err
			}
		}
		c.typ, c.field = types[c.declared], f
		var ok bool
		if c.codec, ok = codecOf(c.typ, f.typ, d); !ok {
			return nil, refuse("column %q has the type %s, which does not match %v: use %s",
				c.name, c.typ.name, f.typ, c.typ.advice())
		}
		bound = append(bound, c)
	}
	return bound, nil
}

// find returns the column with a name. An exact match beats one in another case.
func find(columns []column, name string) (column, error) {
	names := namesOf(columns)
	if at := slices.Index(names, name); at >= 0 {
		return columns[at], nil
	}
	matches := func(other string) bool { return strings.EqualFold(name, other) }
	at := slices.IndexFunc(names, matches)
	switch {
	case at < 0:
		return column{}, refuse("there is no column %q among %q", name, names)
	case slices.ContainsFunc(names[at+1:], matches):
		return column{}, refuse("several columns among %q are %q in another case", names, name)
	}
	return columns[at], nil
}

func namesOf(columns []column) []string {
	return each(columns, func(c column) string { return c.name })
}

// valuesOf returns the fields of the record that a pointer points to.
func valuesOf(record any, columns []column) []reflect.Value {
	return each(columns, func(c column) reflect.Value { return reflect.ValueOf(record).Elem().FieldByIndex(c.field.index) })
}

func each[A, B any](in []A, f func(A) B) []B {
	out := make([]B, len(in))
	for i, a := range in {
		out[i] = f(a)
	}
	return out
}

// commas returns a list in SQL.
func commas[A any](in []A, f func(A) string) string { return strings.Join(each(in, f), ", ") }
