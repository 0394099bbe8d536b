package postgres

import (
	"bytes"
	"encoding/json"
	"errors"
	"reflect"

	"fletch/connector"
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
	text, err := connector.MarshalJSON(from.Addr().Interface())
	return append(to, text...), err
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
