package delta

import (
	"bytes"
	"encoding/json"
	"testing"

	"fletch/format/internal/table"
)

// FuzzLog only plans, so it opens no file that a commit names.
func FuzzLog(f *testing.F) {
	l := newLake(f)
	f.Add(l.expand(create + meta("", id, "id") + add("a", without(1), `,"partitionValues":{"id":"1"},"stats":"{\"numRecords\":2}"`) + remove("b") + info(`"timestamp":1`)))
	f.Fuzz(func(t *testing.T, text string) {
		l.write(inLog(0, "json"), text)
		l.open()
	})
}

func FuzzSchema(f *testing.F) {
	f.Add(structType(column("a", `{"type":"map","keyType":"decimal(5,2)","valueType":{"type":"array","elementType":"void"}}`, physical("x", 1))), "id")
	f.Fuzz(func(t *testing.T, text, mode string) {
		m := &metadata{ID: "t", SchemaString: text, Configuration: map[string]*string{"delta.columnMapping.mode": &mode}}
		m.Format.Provider = "parquet"
		if s, err := newSchema(header{&protocol{MinReaderVersion: 2}, m}); err == nil && !s.readsFilesOf(s, true) {
			t.Error("the schema does not read its own files")
		}
	})
}

func FuzzStatistics(f *testing.F) {
	f.Add(`{"numRecords":2,"minValues":{"a":{"b":1.5e3}},"maxValues":{"x":[],"a":{"b":"2026-05-01T00:00:00.000Z"}},"nullCount":{"a":{"b":0}}}`)
	f.Add("b\xff\xff")
	f.Fuzz(func(t *testing.T, text string) {
		for kind := range table.Variant {
			newStatistics(text).bounds(&table.Field{Kind: kind, Scale: 2}, []string{"a", "b"})
		}
		field, value := primitive("string"), []byte(toJSON(text))
		if low, high := bound(field, value, down), bound(field, value, up); string(low) > text || high != nil && string(high) < text {
			t.Errorf("%q is not between %q and %q", text, low, high)
		}
	})
}

func FuzzZ85(f *testing.F) {
	f.Add("HelloWorld")
	f.Add("#####")
	f.Fuzz(func(t *testing.T, text string) {
		if data := decodeZ85(text); data != nil && !bytes.Equal(encodeZ85(data), []byte(text)) {
			t.Errorf("%q is decoded as %x", text, data)
		}
	})
}

func FuzzDecodeLine(f *testing.F) {
	f.Add(`{"add": {"path":"a","tags":{"stats":"]"},"stats": "{\"a\\\\\":1}"}}`)
	f.Add(`{"add":{"stats":"\u00e9"}}`)
	f.Fuzz(func(t *testing.T, text string) {
		var got, want action
		err, wantErr := decodeLine([]byte(text), &got), json.Unmarshal([]byte(text), &want)
		if (err == nil) != (wantErr == nil) {
			t.Errorf("got %v, want %v", err, wantErr)
		}
		line := []byte(`{"add":{"path":` + toJSON(text) + `,"stats":` + toJSON(text) + "}}")
		if err := decodeLine(line, &got); err != nil || *got.Add.Stats != got.Add.Path {
			t.Errorf("got %s, %v", toJSON(got), err)
		}
	})
}
