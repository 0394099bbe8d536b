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
	csvio.Write(engine.JoinOn(x, read[small](x.Job(), with), func(x *row, y *small) engine.Match { return engine.Equal(&x.ID1, &y.ID1) },
		func(x row, y small) engine.KV[row, match] { return engine.Pair(x, match{y.ID4, y.V2}) }), output)
}

func onID2(x *row, y *medium) engine.Match { return engine.Equal(&x.ID2, &y.ID2) }

// mediumOnInt is question 2.
func mediumOnInt(x engine.Dataset[row], with, output string) {
	type match struct {
		ID1 int32   `fletch:"y_id1"`
		ID4 string  `fletch:"y_id4"`
		ID5 string  `fletch:"y_id5"`
		V2  float64 `fletch:"v2"`
	}
	csvio.Write(engine.JoinOn(x, read[medium](x.Job(), with), onID2, func(x row, y medium) engine.KV[row, match] {
		return engine.Pair(x, match{y.ID1, y.ID4, y.ID5, y.V2})
	}), output)
}

// mediumOuterOnInt is question 3.
func mediumOuterOnInt(x engine.Dataset[row], with, output string) {
	type match struct {
		ID1 engine.Optional[int32]   `fletch:"y_id1"`
		ID4 engine.Optional[string]  `fletch:"y_id4"`
		ID5 engine.Optional[string]  `fletch:"y_id5"`
		V2  engine.Optional[float64] `fletch:"v2"`
	}
	csvio.Write(engine.LeftJoinOn(x, read[medium](x.Job(), with), onID2, func(x row, m engine.Optional[medium]) engine.KV[row, match] {
		if y := m.Value; m.Valid {
			return engine.Pair(x, match{engine.Some(y.ID1), engine.Some(y.ID4), engine.Some(y.ID5), engine.Some(y.V2)})
		}
		return engine.Pair(x, match{})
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
	csvio.Write(engine.JoinOn(x, read[medium](x.Job(), with), func(x *row, y *medium) engine.Match { return engine.Equal(&x.ID5, &y.ID5) },
		func(x row, y medium) engine.KV[row, match] { return engine.Pair(x, match{y.ID1, y.ID2, y.ID4, y.V2}) }), output)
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
	csvio.Write(engine.JoinOn(x, read[big](x.Job(), with), func(x *row, y *big) engine.Match { return engine.Equal(&x.ID3, &y.ID3) },
		func(x row, y big) engine.KV[row, match] {
			return engine.Pair(x, match{y.ID1, y.ID2, y.ID4, y.ID5, y.ID6, y.V2})
		}), output)
}
