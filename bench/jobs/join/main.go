// Package main answers the largest join question of db-benchmark.
package main

import (
	"flag"

	"fletch/engine"
	"fletch/format/csvio"
	"fletch/format/parquetio"
	"fletch/local"
)

// row is a row of the first table.
type row struct {
	ID1 int32   `fletch:"id1"`
	ID2 int32   `fletch:"id2"`
	ID3 int32   `fletch:"id3"`
	ID4 string  `fletch:"id4"`
	ID5 string  `fletch:"id5"`
	ID6 string  `fletch:"id6"`
	V1  float64 `fletch:"v1"`
}

// big is a row of the second table.
type big struct {
	ID1, ID2, ID3 int32
	ID4, ID5, ID6 string
	V2            float64
}

// match has the columns of the second table, except for its key.
type match struct {
	ID1 int32   `fletch:"y_id1"`
	ID2 int32   `fletch:"y_id2"`
	ID4 string  `fletch:"y_id4"`
	ID5 string  `fletch:"y_id5"`
	ID6 string  `fletch:"y_id6"`
	V2  float64 `fletch:"v2"`
}

// Job declares the work.
func Job(args []string) (*engine.Job, error) {
	flags := flag.NewFlagSet("join", flag.ContinueOnError)
	input := flags.String("input", "", "Parquet file of the first table")
	with := flags.String("with", "", "Parquet file of the table to join it with")
	output := flags.String("output", "", "directory for the joined rows")
	if err := flags.Parse(args); err != nil {
		return nil, err
	}
	job := engine.NewJob("join")
	joined := engine.JoinOn(parquetio.Read[row](job, *input), parquetio.Read[big](job, *with),
		func(x *row, y *big) engine.Match { return engine.Equal(&x.ID3, &y.ID3) },
		func(x row, y big) engine.KV[row, match] {
			return engine.Pair(x, match{y.ID1, y.ID2, y.ID4, y.ID5, y.ID6, y.V2})
		})
	csvio.Write(joined, *output)
	return job, nil
}

func main() { local.Main(Job) }
