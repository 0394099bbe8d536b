package postgres

import (
	"bytes"
	"encoding/json"
	"errors"
	"reflect"
	"slices"
	"unicode/utf8"
)

const jsonbVersion = 1

// errJSONNull goes only from a decoder to codec.read.
var errJSONNull = errors.New("a value is JSON's null")

// errReadAsNull is the only error after which a value is completely decoded.
var errReadAsNull = errors.New("a value is JSON's null, which the Go type can't tell from NULL: " +
	"use json.RawMessage, or select NULLIF(column::jsonb, 'null') in a query")

// jsonCodec gives strings and bytes the text of the JSON, and other types what encoding/json makes of it.
func jsonCodec(g reflect.Type) codec {
	switch {
	case g.Kind() == reflect.String:
		return stringCodec()
	case isBytes(g):
		return bytesCodec()
	}
	return codec{decode: decodeJSON, encode: encodeJSON}
}

func decodeJSON(from []byte, to reflect.Value) error {
	to.SetZero()
	d := json.NewDecoder(bytes.NewReader(from))
	d.UseNumber()
	if err := d.Decode(to.Addr().Interface()); err != nil || string(bytes.TrimSpace(from)) != "null" {
		return err
	}
	// Only a type with its own methods can hold a null so that it is written as one.
	if text, err := json.Marshal(to.Addr().Interface()); err != nil || string(text) != "null" || hasNil(to.Type()) && to.IsNil() {
		return errJSONNull
	}
	return nil
}

func encodeJSON(to []byte, from reflect.Value) ([]byte, error) {
	text, err := json.Marshal(from.Addr().Interface())
	// Package json escapes the character only before Go 1.27.
	suspect := bytes.Contains(text, []byte(`\ufffd`)) || bytes.Contains(text, []byte("\ufffd"))
	if err == nil && suspect && hasInvalidString(from, 0) { // package json has replaced its bytes
		err = errors.New("a string in the value is not UTF-8: name the encoding of the input with source.Encoding")
	}
	return append(to, text...), err
}

// hasInvalidString reports whether a value has a string that is not UTF-8. The depth ends cycles that a type's methods don't follow.
func hasInvalidString(v reflect.Value, depth int) bool {
	const maxDepth = 64
	var parts []reflect.Value
	switch v.Kind() {
	case reflect.String:
		return !utf8.ValidString(v.String())
	case reflect.Pointer, reflect.Interface:
		parts = append(parts, v.Elem())
	case reflect.Struct:
		for f, value := range v.Fields() {
			if (f.IsExported() || f.Anonymous) && f.Tag.Get("json") != "-" {
				parts = append(parts, value)
			}
		}
	case reflect.Map, reflect.Slice, reflect.Array:
		if !isBytes(v.Type()) {
			for key, value := range v.Seq2() {
				parts = append(parts, key, value)
			}
		}
	default:
	}
	return depth < maxDepth && slices.ContainsFunc(parts, func(part reflect.Value) bool { return hasInvalidString(part, depth+1) })
}

// jsonbCodec is jsonCodec after a byte with the version of the format.
func jsonbCodec(g reflect.Type) codec {
	text := jsonCodec(g)
	return codec{
		decode: func(from []byte, to reflect.Value) error {
			if len(from) == 0 || from[0] != jsonbVersion {
				return errMalformed
			}
			return text.decode(from[1:], to)
		},
		encode: func(to []byte, from reflect.Value) ([]byte, error) {
			return text.encode(append(to, jsonbVersion), from)
		},
	}
}
