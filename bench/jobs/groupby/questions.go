package main

import (
	"iter"
	"path/filepath"

	"fletch/engine"
	"fletch/engine/agg"
	"fletch/format/csvio"
	"fletch/format/parquetio"
)

// questions holds the questions by their numbers. As in SQL, the groups of an answer have no order.
var questions = map[int]func(job *engine.Job, input, output string){
	1: sumByID1, 2: sumByID1AndID2, 3: sumAndMeanByID3, 4: meansByID4, 5: sumsByID6,
	6: medianAndDeviation, 7: rangeByID3, 8: topTwoByID6, 9: correlation, 10: sumAndCountByAll,
}

// summarize reads the table from a CSV file or from Parquet files, and aggregates it.
func summarize[T, R any](job *engine.Job, input string, columns func(*T, *R) agg.Columns) engine.Dataset[R] {
	engine.Helper()
	if filepath.Ext(input) == ".parquet" {
		return engine.Summarize(parquetio.Read[T](job, input), columns, engine.Unordered())
	}
	return engine.Summarize(csvio.Read[T](job, input), columns, engine.Unordered())
}

// sumByID1 is question 1.
func sumByID1(job *engine.Job, input, output string) {
	type row struct {
		ID1 string
		V1  int64
	}
	csvio.Write(summarize(job, input, func(x, r *row) agg.Columns { return agg.Columns{agg.Key(&r.ID1, &x.ID1), agg.Sum(&r.V1, &x.V1)} }), output)
}

// sumByID1AndID2 is question 2.
func sumByID1AndID2(job *engine.Job, input, output string) {
	type row struct {
		ID1, ID2 string
		V1       int64
	}
	csvio.Write(summarize(job, input, func(x, r *row) agg.Columns {
		return agg.Columns{agg.Key(&r.ID1, &x.ID1), agg.Key(&r.ID2, &x.ID2), agg.Sum(&r.V1, &x.V1)}
	}), output)
}

// sumAndMeanByID3 is question 3.
func sumAndMeanByID3(job *engine.Job, input, output string) {
	type row struct {
		ID3 string
		V1  int64
		V3  float64
	}
	csvio.Write(summarize(job, input, func(x, r *row) agg.Columns {
		return agg.Columns{agg.Key(&r.ID3, &x.ID3), agg.Sum(&r.V1, &x.V1), agg.Mean(&r.V3, &x.V3)}
	}), output)
}

// meansByID4 is question 4.
func meansByID4(job *engine.Job, input, output string) {
	type row struct {
		ID4, V1, V2 int32
		V3          float64
	}
	type result struct {
		ID4        int32
		V1, V2, V3 float64
	}
	csvio.Write(summarize(job, input, func(x *row, r *result) agg.Columns {
		return agg.Columns{agg.Key(&r.ID4, &x.ID4), agg.Mean(&r.V1, &x.V1), agg.Mean(&r.V2, &x.V2), agg.Mean(&r.V3, &x.V3)}
	}), output)
}

// sumsByID6 is question 5.
func sumsByID6(job *engine.Job, input, output string) {
	type row struct {
		ID6    int32
		V1, V2 int64
		V3     float64
	}
	csvio.Write(summarize(job, input, func(x, r *row) agg.Columns {
		return agg.Columns{agg.Key(&r.ID6, &x.ID6), agg.Sum(&r.V1, &x.V1), agg.Sum(&r.V2, &x.V2), agg.Sum(&r.V3, &x.V3)}
	}), output)
}

// medianAndDeviation is question 6.
func medianAndDeviation(job *engine.Job, input, output string) {
	type row struct {
		ID4, ID5 int32
		V3       float64
	}
	type result struct {
		ID4, ID5          int32
		Median, Deviation float64
	}
	csvio.Write(summarize(job, input, func(x *row, r *result) agg.Columns {
		return agg.Columns{agg.Key(&r.ID4, &x.ID4), agg.Key(&r.ID5, &x.ID5), agg.Median(&r.Median, &x.V3), agg.StdDev(&r.Deviation, &x.V3)}
	}), output)
}

// rangeByID3 is question 7.
func rangeByID3(job *engine.Job, input, output string) {
	type row struct {
		ID3    string
		V1, V2 int32
	}
	bounds := summarize(job, input, func(x, r *row) agg.Columns {
		return agg.Columns{agg.Key(&r.ID3, &x.ID3), agg.Max(&r.V1, &x.V1), agg.Min(&r.V2, &x.V2)}
	})
	csvio.Write(engine.Map(bounds, func(r row) engine.KV[string, int32] { return engine.Pair(r.ID3, r.V1-r.V2) }), output)
}

// topTwoByID6 is question 8.
func topTwoByID6(job *engine.Job, input, output string) {
	type row struct {
		ID6 int32
		V3  float64
	}
	type top = engine.KV[int32, []float64]
	tops := summarize(job, input, func(x *row, r *top) agg.Columns {
		return agg.Columns{agg.Key(&r.Key, &x.ID6), agg.Top(&r.Value, &x.V3, &x.V3, 2)}
	})
	csvio.Write(engine.FlatMap(tops, func(t top) iter.Seq[row] {
		return func(yield func(row) bool) {
			for _, v := range t.Value {
				if !yield(row{t.Key, v}) {
					return
				}
			}
		}
	}), output)
}

// correlation is question 9.
func correlation(job *engine.Job, input, output string) {
	type row struct {
		ID2         string
		ID4, V1, V2 int32
	}
	type result struct {
		ID2 string
		ID4 int32
		R2  float64
	}
	results := summarize(job, input, func(x *row, r *result) agg.Columns {
		return agg.Columns{agg.Key(&r.ID2, &x.ID2), agg.Key(&r.ID4, &x.ID4), agg.Correlation(&r.R2, &x.V1, &x.V2)}
	})
	csvio.Write(engine.Map(results, func(r result) result { return result{r.ID2, r.ID4, r.R2 * r.R2} }), output)
}

// sumAndCountByAll is question 10.
func sumAndCountByAll(job *engine.Job, input, output string) {
	type row struct {
		ID1, ID2, ID3 string
		ID4, ID5, ID6 int32
		V3            float64
	}
	type result struct {
		ID1, ID2, ID3 string
		ID4, ID5, ID6 int32
		V3            float64
		Count         int64
	}
	csvio.Write(summarize(job, input, func(x *row, r *result) agg.Columns {
		return agg.Columns{agg.Key(&r.ID1, &x.ID1), agg.Key(&r.ID2, &x.ID2), agg.Key(&r.ID3, &x.ID3), agg.Key(&r.ID4, &x.ID4), agg.Key(&r.ID5, &x.ID5),
			agg.Key(&r.ID6, &x.ID6), agg.Sum(&r.V3, &x.V3), agg.Count(&r.Count)}
	}), output)
}
