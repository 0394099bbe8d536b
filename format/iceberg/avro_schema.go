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
	maxAvroTypes       = 2000 // and fields, with references expanded
	maxCachedSchemas   = 64
)

// avroSchema decodes the records of a file into a struct. It is the writer's schema, with the names of the struct's fields and without logical
// types. The struct's tags have the form `iceberg:"ID NAME [required]"`. Writers disagree about names, so these count only if no field has the ID.
type avroSchema struct {
	*avro.Schema
	tuple []string // the fieldID of each field of the struct's avro.ArrayRecord
}

// avroSchemas caches the schemas for one struct, because compiling one takes longer than decoding a small manifest.
type avroSchemas[T any] struct {
	mu     sync.Mutex
	byText map[string]avroSchema
}

func (a *avroSchemas[T]) of(text []byte) (avroSchema, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	s, ok := a.byText[string(text)]
	if ok {
		return s, nil
	}
	if len(text) > maxAvroSchemaBytes {
		return s, tooLarge("its Avro schema", maxAvroSchemaBytes)
	}
	var written any
	t := translator{named: map[string]any{}, err: json.Unmarshal(text, &written)}
	root := t.translate(written, reflect.TypeFor[T](), false)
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

// attribute returns a member of a JSON object, or zero. A schema is decoded without structs, because a type may be a string, an array or an object.
func attribute[T any](of any, name string) (value T) {
	if object, ok := of.(map[string]any); ok {
		if value, ok := object[name].(T); ok {
			return value
		}
	}
	return value
}

// fieldID returns the digits of a field's ID, or "".
func fieldID(field any) string {
	if id, ok := attribute[any](field, "field-id").(float64); ok {
		return strconv.Itoa(int(id))
	}
	return ""
}

// translator makes an avroSchema.
type translator struct {
	named map[string]any
	types int
	tuple []string
	err   error
}

var (
	tupleType   = reflect.TypeFor[avro.ArrayRecord]()
	skippedType = reflect.TypeFor[struct{}]()
)

func (t *translator) fail(err error) { t.err = cmp.Or(t.err, err) }

// translate returns the type by which a value is decoded into a Go type. flat forbids collections: nested ones can take unbounded time to skip.
func (t *translator) translate(written any, into reflect.Type, flat bool) (n avro.SchemaNode) {
	if t.types++; t.err != nil || t.types > maxAvroTypes {
		t.fail(errors.New("it has too many types"))
		return n
	}
	switch w := written.(type) {
	case []any:
		n.Type = "union"
		for _, branch := range w {
			n.Branches = append(n.Branches, t.translate(branch, into, flat))
		}
		return n
	case string:
		n.Type = w
	default:
		n.Type = attribute[string](w, "type")
	}
	logical := attribute[string](written, "logicalType")
	if into == tupleType && strings.HasSuffix(logical, "-millis") || flat && (n.Type == "array" || n.Type == "map") {
		t.fail(fmt.Errorf("it has an unexpected %.30s", cmp.Or(logical, n.Type)))
	}
	switch n.Type {
	case "null", "boolean", "int", "long", "float", "double", "bytes", "string":
	case "array":
		if into.Kind() == reflect.Slice {
			into = into.Elem()
		}
		n.Items = new(t.translate(attribute[any](written, "items"), into, true))
	case "map":
		n.Values = new(t.translate(attribute[any](written, "values"), skippedType, true))
	case "fixed", "record":
		if n.Name, n.Size = fmt.Sprint("t", t.types), int(attribute[float64](written, "size")); n.Type == "record" {
			n.Fields = t.fields(attribute[[]any](written, "fields"), into, flat)
		}
		t.named[unqualified(attribute[string](written, "name"))] = written
	default:
		if written = t.named[unqualified(n.Type)]; written == nil {
			t.fail(fmt.Errorf("it has the unknown type %.30q", n.Type))
		}
		return t.translate(written, into, flat)
	}
	return n
}

func unqualified(name string) string { return name[strings.LastIndexByte(name, '.')+1:] }

func (t *translator) fields(written []any, into reflect.Type, flat bool) []avro.SchemaField {
	if t.types += len(written); t.types > maxAvroTypes {
		t.fail(errors.New("it has too many fields"))
		return nil
	}
	fields, targets := make([]avro.SchemaField, len(written)), t.targets(written, into)
	for i, f := range written {
		target := cmp.Or(targets[i].Type, skippedType)
		if into == tupleType {
			t.tuple, target, flat = append(t.tuple, fieldID(f)), tupleType, true
		}
		fields[i] = avro.SchemaField{Name: cmp.Or(targets[i].Name, fmt.Sprint("f", i)), Type: t.translate(attribute[any](f, "type"), target, flat)}
	}
	return fields
}

// targets returns the field of a struct into which each written field is decoded, if any.
func (t *translator) targets(written []any, into reflect.Type) []reflect.StructField {
	targets := make([]reflect.StructField, len(written))
	if into.Kind() != reflect.Struct {
		return targets
	}
	for field := range into.Fields() {
		tag := strings.Fields(field.Tag.Get("iceberg"))
		if len(tag) == 0 {
			continue
		}
		i := slices.IndexFunc(written, func(f any) bool { return fieldID(f) == tag[0] })
		if i < 0 {
			i = slices.IndexFunc(written, func(f any) bool { return attribute[string](f, "name") == tag[1] })
		}
		if i >= 0 {
			targets[i] = field
		} else if len(tag) > 2 {
			t.fail(fmt.Errorf("it lacks the field %s", tag[1]))
		}
	}
	return targets
}
