package iceberg

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/twmb/avro"
)

const (
	maxAvroSchemaBytes = 256 << 10
	maxAvroTypes       = 2000 // with references expanded
	maxCachedSchemas   = 64
)

// avroSchema decodes the records of a file into a struct. It is the writer's schema, with the names of the struct's fields and without logical
// types. The struct's tags have the form `iceberg:"ID NAME [required]"`. Writers disagree about names, so these count only if no field has the ID.
type avroSchema struct {
	*avro.Schema
	tuple []*int32 // the ID of each field of the struct's avro.ArrayRecord, or nil
}

// avroSchemas caches the schemas for one struct, because compiling one takes longer than decoding a small manifest.
type avroSchemas[T any] struct {
	mu     sync.Mutex
	byText map[string]avroSchema
}

func (a *avroSchemas[T]) of(c *container) (avroSchema, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	text := c.Meta["avro.schema"]
	s, ok := a.byText[string(text)]
	if ok {
		return s, nil
	}
	if len(text) > maxAvroSchemaBytes {
		return s, tooLarge("its Avro schema", maxAvroSchemaBytes)
	}
	t := translator{named: map[string]json.RawMessage{}}
	root := t.translate(text, reflect.TypeFor[T](), false)
	if s.tuple = t.tuple; t.err == nil {
		s.Schema, t.err = root.Schema()
	}
	if t.err != nil {
		return s, fmt.Errorf("its Avro schema: %w", t.err)
	}
	if len(a.byText)%maxCachedSchemas == 0 {
		a.byText = map[string]avroSchema{}
	}
	a.byText[string(text)] = s
	return s, nil
}

type avroType struct {
	Type, Name, LogicalType string
	Size                    int
	Items, Values           json.RawMessage
	Fields                  []avroField
}

type avroField struct {
	ID   *int32 `json:"field-id"`
	Name string
	Type json.RawMessage
}

// translator makes an avroSchema.
type translator struct {
	named map[string]json.RawMessage
	types int
	tuple []*int32
	err   error
}

var (
	tupleType   = reflect.TypeFor[avro.ArrayRecord]()
	skippedType = reflect.TypeFor[struct{}]()
)

func (t *translator) fail(err error) { t.err = cmp.Or(t.err, err) }

// translate returns the type by which a value is decoded into a Go type. flat forbids collections: nested ones can take unbounded time to skip.
func (t *translator) translate(text json.RawMessage, into reflect.Type, flat bool) (n avro.SchemaNode) {
	var (
		a        avroType
		branches []json.RawMessage
	)
	switch t.types++; {
	case t.err != nil || t.types > maxAvroTypes:
		t.fail(errors.New("it has too many types"))
		return n
	case json.Unmarshal(text, &branches) == nil:
		n.Type = "union"
		for _, branch := range branches {
			n.Branches = append(n.Branches, t.translate(branch, into, flat))
		}
		return n
	case json.Unmarshal(text, &a.Type) != nil:
		t.fail(json.Unmarshal(text, &a))
	}
	if into == tupleType && strings.HasSuffix(a.LogicalType, "-millis") || flat && (a.Type == "array" || a.Type == "map") {
		t.fail(fmt.Errorf("it has an unexpected %.30s", cmp.Or(a.LogicalType, a.Type)))
	}
	switch n.Type = a.Type; a.Type {
	case "null", "boolean", "int", "long", "float", "double", "bytes", "string":
	case "array":
		if into.Kind() == reflect.Slice {
			into = into.Elem()
		}
		n.Items = new(t.translate(a.Items, into, true))
	case "map":
		n.Values = new(t.translate(a.Values, skippedType, true))
	case "fixed", "record":
		if n.Name, n.Size = fmt.Sprint("t", t.types), a.Size; a.Type == "record" {
			n.Fields = t.fields(a.Fields, into, flat)
		}
		t.named[unqualified(a.Name)] = text
	default:
		if text = t.named[unqualified(a.Type)]; text == nil {
			t.fail(fmt.Errorf("it has the unknown type %.30q", a.Type))
		}
		return t.translate(text, into, flat)
	}
	return n
}

func unqualified(name string) string { return name[strings.LastIndexByte(name, '.')+1:] }

func (t *translator) fields(written []avroField, into reflect.Type, flat bool) []avro.SchemaField {
	fields, targets := make([]avro.SchemaField, len(written)), t.targets(written, into)
	for i, f := range written {
		target := cmp.Or(targets[i].Type, skippedType)
		if into == tupleType {
			t.tuple, target, flat = append(t.tuple, f.ID), tupleType, true
		}
		fields[i] = avro.SchemaField{Name: cmp.Or(targets[i].Name, fmt.Sprint("f", i)), Type: t.translate(f.Type, target, flat)}
	}
	return fields
}

// targets returns the field of a struct into which each written field is decoded, if any.
func (t *translator) targets(written []avroField, into reflect.Type) []reflect.StructField {
	targets := make([]reflect.StructField, len(written))
	if into.Kind() != reflect.Struct {
		return targets
	}
	for field := range into.Fields() {
		tag := strings.Fields(field.Tag.Get("iceberg"))
		if len(tag) == 0 {
			continue
		}
		i := slices.IndexFunc(written, func(f avroField) bool { return f.ID != nil && strconv.Itoa(int(*f.ID)) == tag[0] })
		if i < 0 {
			i = slices.IndexFunc(written, func(f avroField) bool { return f.Name == tag[1] })
		}
		if i >= 0 {
			targets[i] = field
		} else if len(tag) > 2 {
			t.fail(fmt.Errorf("it lacks the field %s", tag[1]))
		}
	}
	return targets
}
