// Package main writes results of float arithmetic, each kind to a directory below its only argument.
package main

import (
	"fletch/engine"
	"fletch/engine/agg"
	"fletch/format/csvio"
	"fletch/format/parquetio"
	"fletch/local"
)

type point struct {
	Group int64
	X, Y  float64
}

type statistics struct {
	Group                            int64
	Sum, Mean, Variance, Correlation float64
}

type quantile struct {
	Group int64
	Value float64
}

type price struct{ Gross float64 }

func Job(args []string) (*engine.Job, error) {
	job, out := engine.NewJob("floats"), args[0]
	points := engine.Map(engine.Range(job, 0, 20_000), func(i int64) point {
		return point{Group: i % 500, X: float64(i*7919%10007) / 97, Y: float64(i*i%1009) / 13}
	})
	summary := engine.Summarize(points, func(p *point, s *statistics) agg.Columns {
		return agg.Columns{
			agg.Key(&s.Group, &p.Group),
			agg.Sum(&s.Sum, &p.X),
			agg.Mean(&s.Mean, &p.X),
			agg.Variance(&s.Variance, &p.X),
			agg.Correlation(&s.Correlation, &p.X, &p.Y),
		}
	})
	csvio.Write(summary, out+"/statistics")
	quantiles := engine.Summarize(points, func(p *point, q *quantile) agg.Columns {
		return agg.Columns{agg.Key(&q.Group, &p.Group), agg.Quantile(&q.Value, &p.X, 0.3)}
	})
	csvio.Write(quantiles, out+"/quantiles")
	parquetio.Write(engine.Shuffle(engine.Sample(points, 0.5, 1), 2), out+"/sample")

	csvio.Write(engine.Map(points, func(p point) price { return price{p.X*1.19 + 4.95} }), out+"/fused")
	csvio.Write(engine.Map(points, func(p point) price { return price{float64(p.X*1.19) + 4.95} }), out+"/unfused")
	return job, nil
}

func main() { local.Main(Job) }
