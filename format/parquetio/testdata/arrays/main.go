// Command arrays writes records with arrays, and with a field of each other kind, for check.py. Its arguments are the output, and optionally
// a file to copy the records from.
package main

import (
	"time"

	"fletch/engine"
	"fletch/format/parquetio"
	"fletch/local"
)

type point struct{ XY [2]float64 }

type record struct {
	Vector     [384]float32
	Matrix     [2][3]int8
	Point      point
	Path       []point
	Corners    [2]point
	Named      map[string][2]string
	Gaps       [2]*int32
	Maybe      *[2]int64
	MaybePoint *point

	Flag   bool
	Small  int16
	Byte   uint8
	Large  uint64
	Raw    []byte
	Hash   [4]byte
	At     time.Time
	Day    engine.Date
	Price  engine.Decimal[engine.Places2]
	Counts map[int32]*string
}

func main() {
	local.Main(func(args []string) (*engine.Job, error) {
		job, p := engine.NewJob("arrays"), point{[2]float64{1, 2}}
		if len(args) > 1 {
			parquetio.Write(parquetio.Read[record](job, args[1]), args[0])
			return job, nil
		}
		full := record{
			Vector: [384]float32{1, 383: 2}, Matrix: [2][3]int8{{1, 2, 3}, {4, 5, 6}}, Point: p, Path: []point{p, {}}, Corners: [2]point{1: p},
			Named: map[string][2]string{"a": {"b", "c"}}, Gaps: [2]*int32{1: new(int32(1))}, Maybe: &[2]int64{1, 2}, MaybePoint: &p,
			Large: 1 << 63, Raw: []byte{255}, At: time.Unix(1e9, 1000), Counts: map[int32]*string{1: nil},
		}
		parquetio.Write(engine.FromSlice(job, []record{full, {At: full.At}, full}), args[0])
		return job, nil
	})
}
