package parquet

import (
	"bytes"
	"testing"
)

func TestBoundsOfCategoricals(t *testing.T) {
	const pandas = "fastparquet-python version 2024.11.0 (build 0)"
	// The deprecated bounds are the fields 1 and 2 of the statistics, in place of 3, 5 and 6.
	current, deprecated := []byte("\x36\x00\x28\x04high\x18\x04 low"), []byte("\x18\x04high\x18\x04 low")
	orders := []byte("\x19\x1c\x1c\x00\x00")
	for _, c := range []struct {
		writer        string
		encoding      Encoding
		ordered, kept bool
	}{
		{pandas, RLEDictionary, false, false},
		{pandas, PlainDictionary, false, false},
		{pandas, PlainEncoding, false, true},
		{"parquet-cpp-arrow version 20.0.0", RLEDictionary, true, false}, // fastparquet has appended to the file
		{"parquet-mr version 1.8.1", PlainDictionary, false, true},
	} {
		root := &Node{Column: -1, Children: []*Node{{Name: "x", Type: Int32}}}
		chunk := ChunkPages{Encodings: []Encoding{c.encoding}}
		chunk.Stats = Statistics{Min: []byte(" low"), Max: []byte("high")}
		data := AppendFooter(nil, root, []GroupPages{{Columns: []ChunkPages{chunk}}}, c.writer, "")
		if data = bytes.Replace(data, current, deprecated, 1); !c.ordered {
			data = bytes.Replace(data, orders, nil, 1)
		}
		f, err := ReadFooter(data, 0, func(*Footer) []int { return []int{0} }, func(int64) error { return nil })
		if err != nil {
			t.Fatal(err)
		}
		if s := f.Groups[0].Columns[0].Stats; !s.Old || (s.Min != nil) != c.kept {
			t.Errorf("%+v: got %+v", c, s)
		}
	}
}

func TestBoundsThatLeaveOutMissingTimes(t *testing.T) {
	f := &Footer{CreatedBy: "fastparquet-python version 2024.11.0 (build 0)", Columns: 1}
	for maxDef, want := range []bool{false, true} {
		n := &Node{Type: Int64, Logical: Logical{Kind: Timestamp}, MaxDef: uint8(maxDef)}
		if got := f.Trust(n); got.Bounds != want {
			t.Errorf("with the definition level %d: %+v", maxDef, got)
		}
	}
}
