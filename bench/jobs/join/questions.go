package main

import (
	"path/filepath"

	"fletch/engine"
	"fletch/format/csvio"
	"fletch/format/parquetio"
)

// questions holds the questions by their numbers. An answer has the columns of the large table, and those of the other one except its key.
var questions = map[int]func(x engine.Dataset[row], with, output string){
	1: smallOnInt, 2: mediumOnInt, 3: mediumOuterOnInt, 4: mediumOnString, 5: bigOnInt,
}

// read reads a table from a CSV file or from Parquet files.
func read[T any](job *engine.Job, input string) engine.Dataset[T] {
	if filepath.Ext(input) == ".parquet" {
		return parquetio.Read[T](job, input)
	}
	return csvio.Read[T](job, input)
}

// row is a row of the large table.
type row struct {
	ID1 int32   `fletch:"id1"`
	ID2 int32   `fletch:"id2"`
	ID3 int32   `fletch:"id3"`
	ID4 string  `fletch:"id4"`
	ID5 string  `fletch:"id5"`
	ID6 string  `fletch:"id6"`
	V1  float64 `fletch:"v1"`
}

// medium is a row of the table of questions 2 to 4.
type medium struct {
	ID1, ID2 int32
	ID4, ID5 string
	V2       float64
}

// write writes the columns of both sides of a join.
func write[K, M any](joined engine.Dataset[engine.KV[K, engine.Joined[row, M]]], output string) {
	csvio.Write(engine.Map(joined, func(j engine.KV[K, engine.Joined[row, M]]) engine.KV[row, M] {
		return engine.Pair(j.Value.Left, j.Value.Right)
	}), output)
}

// smallOnInt is question 1.
func smallOnInt(x engine.Dataset[row], with, output string) {
	type small struct {
		ID1 int32
		ID4 string
		V2  float64
	}
	type match struct {
		ID4 string  `fletch:"y_id4"`
		V2  float64 `fletch:"v2"`
	}
	y := engine.Map(read[small](x.Job(), with), func(s small) engine.KV[int32, match] { return engine.Pair(s.ID1, match{s.ID4, s.V2}) })
	write(engine.Join(engine.KeyBy(x, func(r row) int32 { return r.ID1 }), y), output)
}

// mediumOnInt is question 2.
func mediumOnInt(x engine.Dataset[row], with, output string) {
	type match struct {
		ID1 int32   `fletch:"y_id1"`
		ID4 string  `fletch:"y_id4"`
		ID5 string  `fletch:"y_id5"`
		V2  float64 `fletch:"v2"`
	}
	y := engine.Map(read[medium](x.Job(), with), func(m medium) engine.KV[int32, match] {
		return engine.Pair(m.ID2, match{m.ID1, m.ID4, m.ID5, m.V2})
	})
	write(engine.Join(engine.KeyBy(x, func(r row) int32 { return r.ID2 }), y), output)
}

// mediumOuterOnInt is question 3.
func mediumOuterOnInt(x engine.Dataset[row], with, output string) {
	type match struct {
		ID1 engine.Optional[int32]   `fletch:"y_id1"`
		ID4 engine.Optional[string]  `fletch:"y_id4"`
		ID5 engine.Optional[string]  `fletch:"y_id5"`
		V2  engine.Optional[float64] `fletch:"v2"`
	}
	y := engine.Map(read[medium](x.Job(), with), func(m medium) engine.KV[int32, match] {
		return engine.Pair(m.ID2, match{engine.Some(m.ID1), engine.Some(m.ID4), engine.Some(m.ID5), engine.Some(m.V2)})
	})
	joined := engine.LeftJoin(engine.KeyBy(x, func(r row) int32 { return r.ID2 }), y)
	csvio.Write(engine.Map(joined, func(j engine.KV[int32, engine.Joined[row, engine.Optional[match]]]) engine.KV[row, match] {
		return engine.Pair(j.Value.Left, j.Value.Right.Value)
	}), output)
}

// mediumOnString is question 4.
func mediumOnString(x engine.Dataset[row], with, output string) {
	type match struct {
		ID1 int32   `fletch:"y_id1"`
		ID2 int32   `fletch:"y_id2"`
		ID4 string  `fletch:"y_id4"`
		V2  float64 `fletch:"v2"`
	}
	y := engine.Map(read[medium](x.Job(), with), func(m medium) engine.KV[string, match] {
		return engine.Pair(m.ID5, match{m.ID1, m.ID2, m.ID4, m.V2})
	})
	write(engine.Join(engine.KeyBy(x, func(r row) string { return r.ID5 }), y), output)
}

// bigOnInt is question 5.
func bigOnInt(x engine.Dataset[row], with, output string) {
	type big struct {
		ID1, ID2, ID3 int32
		ID4, ID5, ID6 string
		V2            float64
	}
	type match struct {
		ID1 int32   `fletch:"y_id1"`
		ID2 int32   `fletch:"y_id2"`
		ID4 string  `fletch:"y_id4"`
		ID5 string  `fletch:"y_id5"`
		ID6 string  `fletch:"y_id6"`
		V2  float64 `fletch:"v2"`
	}
	y := engine.Map(read[big](x.Job(), with), func(b big) engine.KV[int32, match] {
		return engine.Pair(b.ID3, match{b.ID1, b.ID2, b.ID4, b.ID5, b.ID6, b.V2})
	})
	write(engine.Join(engine.KeyBy(x, func(r row) int32 { return r.ID3 }), y), output)
}
