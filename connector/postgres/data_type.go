package postgres

import (
	"cmp"
	"context"

	"github.com/jackc/pgx/v5/pgtype"
)

// typeID names a type with its modifier, such as the length of a varchar. The modifier is -1 if there is none.
type typeID struct {
	oid      uint32
	modifier int32
}

// dataType is the type of a column. For a domain, it is the underlying type.
type dataType struct {
	typeID
	name       string          // in SQL, without the modifier
	labels     map[string]bool // of an enum, whose binary form is its label; nil for other types
	encoding   string          // of the database
	money      string          // how the server prints 1000 of the type money; empty for other types
	fields     []*dataType     // of a composite type
	element    *dataType       // of an array
	elementOID uint32          // as declared, which may be a domain
}

// scalars has the types whose binary form this package knows, and the Go types that hold their values.
var scalars = map[uint32]struct{ name, advice string }{
	pgtype.BoolOID:        {"boolean", "bool"},
	pgtype.Int2OID:        {"smallint", "an integer"},
	pgtype.Int4OID:        {"integer", "an integer"},
	pgtype.Int8OID:        {"bigint", "an integer"},
	pgtype.Float4OID:      {"real", "float32"},
	pgtype.Float8OID:      {"double precision", "float64"},
	pgtype.NumericOID:     {"numeric", "engine.Decimal, an integer or string"},
	pgtype.TextOID:        {"text", "string"},
	pgtype.VarcharOID:     {"varchar", "string"},
	pgtype.BPCharOID:      {"bpchar", "string"},
	pgtype.NameOID:        {"name", "string"},
	pgtype.ByteaOID:       {"bytea", "[]byte"},
	pgtype.DateOID:        {"date", "engine.Date or time.Time"},
	pgtype.TimestampOID:   {"timestamp", "time.Time"},
	pgtype.TimestamptzOID: {"timestamptz", "time.Time"},
	pgtype.UUIDOID:        {"uuid", "[16]byte or string"},
	pgtype.JSONOID:        {"json", "json.RawMessage"},
	pgtype.JSONBOID:       {"jsonb", "json.RawMessage"},
}

// moneyOID is missing from package pgtype.
const moneyOID = 790

func lookUpType(ctx context.Context, s session, id typeID) (*dataType, error) {
	t := &dataType{typeID: id, name: scalars[id.oid].name, encoding: s.PgConn().ParameterStatus("server_encoding")}
	if t.name != "" {
		return t, nil
	}
	var base typeID
	var kind string
	err := s.QueryRow(ctx, `
		SELECT format_type(oid, -1), typtype::text, typbasetype, typtypmod, CASE WHEN typinput = 'array_in'::regproc THEN typelem ELSE 0 END
		FROM pg_type WHERE oid = $1`, id.oid).Scan(&t.name, &kind, &base.oid, &base.modifier, &t.elementOID)
	switch {
	case err != nil:
		return nil, err
	case base.oid != 0:
		return lookUpType(ctx, s, base)
	case t.elementOID != 0:
		t.element, err = lookUpType(ctx, s, typeID{t.elementOID, id.modifier})
	case kind == "c":
		t.fields, err = lookUpFields(ctx, s, id.oid)
	case kind == "e":
		err = s.QueryRow(ctx, "SELECT coalesce(json_object_agg(enumlabel, true), '{}') FROM pg_enum WHERE enumtypid = $1", id.oid).Scan(&t.labels)
	case id.oid == moneyOID:
		err = s.QueryRow(ctx, "SELECT 1000::money::text").Scan(&t.money)
	}
	return t, err
}

func lookUpFields(ctx context.Context, s session, oid uint32) ([]*dataType, error) {
	columns, err := listColumns(ctx, s, "(SELECT typrelid FROM pg_type WHERE oid = $1)", "false", oid)
	fields := make([]*dataType, len(columns))
	for i := 0; i < len(columns) && err == nil; i++ {
		fields[i], err = lookUpType(ctx, s, columns[i].declared)
	}
	return fields, err
}

// textType returns "text" or "text[]" if the server has to cast values to that type and from it, because their binary form is unknown.
// Otherwise it returns "".
func (t *dataType) textType() string {
	switch _, known := scalars[t.oid]; {
	case known || t.labels != nil:
		return ""
	case t.element == nil:
		return "text"
	case t.element.textType() != "":
		return "text[]"
	}
	return ""
}

// stagedType returns the type in which values are staged. It has no modifier and no domain, because the errors of COPY name no record.
func (t *dataType) stagedType() string {
	if t.element != nil && t.element.element == nil {
		return t.element.stagedType() + "[]"
	}
	return cmp.Or(t.textType(), t.name)
}

// stagedOID returns the OID of stagedType, which must not be an array.
func (t *dataType) stagedOID() uint32 {
	if t.textType() != "" {
		return pgtype.TextOID
	}
	return t.oid
}

// stagedElementOID returns the OID of the elements of stagedType.
func (t *dataType) stagedElementOID() uint32 {
	if t.element.element != nil { // only a domain makes an array an element
		return t.elementOID
	}
	return t.element.stagedOID()
}

// advice names the Go types that hold the type's values.
func (t *dataType) advice() string {
	if t.element != nil {
		return "a slice, with elements of " + t.element.advice()
	}
	if scalar, ok := scalars[t.oid]; ok {
		return scalar.advice
	}
	return "string"
}
