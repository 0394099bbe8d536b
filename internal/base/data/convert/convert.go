// Package convert says how values of Go types without columns of their own are stored as values of other types: by a codec that the job
// registers, by the type's own methods, or as a Protocol Buffers message. Package internal/base/data/batch compiles these conversions into columns and
// keys. A format changes them, and the names of columns, with a Form.
package convert

import (
	"fmt"
	"reflect"
	"strings"
	"sync"
	"time"
	"unsafe"

	"fletch/internal/base/data/decimal"
)

// Conversion stores the values of a type as values of the type As. Its functions may be called concurrently.
type Conversion struct {
	As reflect.Type
	// Encode and Decode write to a zero value. Decode may keep what stored points to.
	Encode func(value, stored unsafe.Pointer) error
	Decode func(stored, value unsafe.Pointer) error
	// Append and Parse may be set if As is a string or bytes. They are Encode and Decode without an allocation for these.
	// Unless sorted is set, the entries of maps may have any order. Parse may keep views of data.
	Append func(dst []byte, value unsafe.Pointer, sorted bool) ([]byte, error)
	Parse  func(data string, value unsafe.Pointer) error
	// Fields, unless it is nil, are fields of a struct that have all of its value, and whose types can be stored. Copying
	// them is faster than encoding the value, but their layout holds only within one program.
	Fields []reflect.StructField
	// Size estimates the bytes that a value points to. If it is nil, the value is encoded to find out.
	Size func(value unsafe.Pointer) int64
	// Clone replaces what a value points to by copies. It may be nil.
	Clone func(value unsafe.Pointer)
	// Refusal, if not empty, says why a Form can't store the type. It continues "has type T, which".
	Refusal string
}

// Refuse returns the conversion of a type that a Form can't store.
func Refuse(why string) *Conversion { return &Conversion{As: reflect.TypeFor[string](), Refusal: why} }

// To returns the conversion to S.
func To[S any](encode func(value unsafe.Pointer) (S, error), decode func(stored S, value unsafe.Pointer) error) *Conversion {
	return &Conversion{
		As: reflect.TypeFor[S](),
		Encode: func(value, stored unsafe.Pointer) (err error) {
			*(*S)(stored), err = encode(value)
			return err
		},
		Decode: func(stored, value unsafe.Pointer) error { return decode(*(*S)(stored), value) },
	}
}

// Use is what a value is stored for. A type with several encodings has a different best one for each use.
type Use uint8

const (
	// Shuffle needs an encoding that loses nothing.
	Shuffle Use = iota
	// Key needs equal encodings for equal values, in a useful order.
	Key
	// File needs an encoding that people and other programs can read.
	File
	// JSONFile is File where the encoding is JSON if it can be.
	JSONFile
)

// Of returns the conversion of a type, or nil if its values are stored by their structure or not at all. It returns nil for an empty
// interface in a file, as only formats parse JSON.
func Of(t reflect.Type, use Use) *Conversion {
	if c := Registered(t); c != nil {
		return c
	}
	switch {
	case IsAny(t) && use < File:
		return dynamic(use)
	case IsMessage(t):
		return Message(t, use)
	}
	// The structure comes first: methods are often written for one purpose, such as an API, and leave fields out.
	if c := byMethods(t, use); c != nil && !hasStructure(t, map[reflect.Type]bool{}) {
		return c
	}
	return nil
}

// codecs holds a *Conversion for each type that was registered, and nil for each other type that was asked for.
var codecs sync.Map

// Register sets the conversion of a type, unless it has one. It is an error if the type was used without it.
func Register(t reflect.Type, c *Conversion) error {
	if t.PkgPath() == "" && t.Kind() != reflect.Pointer && t != reflect.TypeFor[error]() {
		return fmt.Errorf("%v is not a type that a package declares: declare one, such as type T %[1]v", t)
	}
	if known, _ := codecs.LoadOrStore(t, c); known.(*Conversion) == nil {
		return fmt.Errorf("%v was already used without a codec: register it in an init function", t)
	}
	return nil
}

// Registered returns the conversion that was registered for a type, or nil.
func Registered(t reflect.Type) *Conversion {
	c, ok := codecs.Load(t)
	if !ok {
		c, _ = codecs.LoadOrStore(t, (*Conversion)(nil))
	}
	return c.(*Conversion)
}

// Message returns the conversion of a Protocol Buffers message, or nil. Package engine/protobuf sets it, so other jobs don't link the library.
var Message = func(reflect.Type, Use) *Conversion { return nil }

// IsMessage recognises the structs that protoc-gen-go generates.
func IsMessage(t reflect.Type) bool {
	return t.Kind() == reflect.Struct && t.NumField() > 0 && IsMessageState(t.Field(0).Type)
}

// IsMessageState recognises the type of a message's first field, which points to what all messages of its type share.
func IsMessageState(t reflect.Type) bool {
	return t.Name() == "MessageState" && strings.HasPrefix(t.PkgPath(), "google.golang.org/protobuf/")
}

// IsAny recognises interfaces without methods.
func IsAny(t reflect.Type) bool { return t.Kind() == reflect.Interface && t.NumMethod() == 0 }

// IsOptional recognises instances of batch.Optional, but not structs that embed one.
func IsOptional(t reflect.Type) bool {
	return t.PkgPath() == "fletch/internal/base/data/batch" && strings.HasPrefix(t.Name(), "Optional[")
}

// IsTime recognises time.Time and the types defined from it.
func IsTime(t reflect.Type) bool {
	return t.Kind() == reflect.Struct && t.ConvertibleTo(reflect.TypeFor[time.Time]())
}

// hasStructure reports whether all of a value is in parts that can be stored. The map has the enclosing types.
func hasStructure(t reflect.Type, inside map[reflect.Type]bool) bool {
	inside[t] = true
	defer delete(inside, t)
	stored := func(part reflect.Type) bool {
		return !inside[part] && (Registered(part) != nil || IsMessage(part) || byMethods(part, Shuffle) != nil || hasStructure(part, inside))
	}
	switch t.Kind() {
	case reflect.Struct:
		if IsTime(t) || decimal.Is(t) {
			return true
		}
		for f := range t.Fields() {
			if _, skip := ColumnName(f); !skip && (!Visible(f) || !stored(f.Type)) {
				return false
			}
		}
		return true
	case reflect.Map:
		return stored(t.Key()) && stored(t.Elem())
	case reflect.Pointer, reflect.Slice, reflect.Array:
		return stored(t.Elem())
	case reflect.Interface:
		return IsAny(t)
	case reflect.Chan, reflect.Func, reflect.Complex64, reflect.Complex128, reflect.Uintptr, reflect.UnsafePointer:
		return false
	default:
		return true
	}
}

// Visible reports whether a field is exported, or is an embedded struct, whose exported fields are those of the enclosing struct.
func Visible(f reflect.StructField) bool {
	t := f.Type
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	return f.IsExported() || f.Anonymous && t.Kind() == reflect.Struct && !IsTime(t) && !decimal.Is(t)
}
