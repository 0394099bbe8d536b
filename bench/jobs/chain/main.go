// Package main has six joins and six groups, each with different types. It does little work, so its time is mostly compilation.
package main

import (
	"fletch/engine"
	"fletch/engine/agg"
	"fletch/format/csvio"
	"fletch/local"
)

// orders is the line that the benchmark changes.
const orders = 1000

type order struct {
	Customer, Product, Day int64
	Shop                   int32
	Country, Channel       string
	Amount                 float64
}

type (
	visits struct{ Orders, LastDay int64 }
	sales  struct {
		Amount float64
		Orders int32
	}
	place struct{ Country, Channel string }
)

// Job declares the work.
func Job(args []string) (*engine.Job, error) {
	job := engine.NewJob("chain")
	all := engine.Map(engine.Range(job, 0, orders), func(n int64) order {
		return order{n % 97, n % 31, n % 7, int32(n % 5), []string{"DE", "FR"}[n%2], []string{"shop", "web", "phone"}[n%3], float64(n)}
	})
	byCustomer := engine.Reduce(engine.Map(all, func(o order) engine.KV[int64, visits] { return engine.Pair(o.Customer, visits{1, o.Day}) }),
		func(a, b visits) visits { return visits{a.Orders + b.Orders, max(a.LastDay, b.LastDay)} })
	byProduct := engine.Reduce(engine.Map(all, func(o order) engine.KV[int64, sales] { return engine.Pair(o.Product, sales{o.Amount, 1}) }),
		func(a, b sales) sales { return sales{a.Amount + b.Amount, a.Orders + b.Orders} })
	byDay := engine.Summarize(all, func(o *order, day *engine.KV[int64, float64]) agg.Columns {
		return agg.Columns{agg.Key(&day.Key, &o.Day), agg.Sum(&day.Value, &o.Amount)}
	})
	byShop := engine.Count(engine.Map(all, func(o order) int32 { return o.Shop }))
	byCountry := engine.Count(engine.Map(all, func(o order) string { return o.Country }))
	byPlace := engine.Count(engine.Map(all, func(o order) place { return place{o.Country, o.Channel} }))

	all = scale(all, func(o order) int64 { return o.Customer }, byCustomer, func(v visits) float64 { return float64(v.Orders) })
	all = scale(all, func(o order) int64 { return o.Product }, byProduct, func(s sales) float64 { return s.Amount })
	all = scale(all, func(o order) int64 { return o.Day }, byDay, func(amount float64) float64 { return amount })
	all = scale(all, func(o order) int32 { return o.Shop }, byShop, func(n int64) float64 { return float64(n) })
	all = scale(all, func(o order) string { return o.Country }, byCountry, func(n int64) float64 { return float64(n) })
	all = scale(all, func(o order) place { return place{o.Country, o.Channel} }, byPlace, func(n int64) float64 { return float64(n) })
	csvio.Write(all, args[0])
	return job, nil
}

// scale joins orders with their groups, and divides each amount by a figure of its group.
func scale[K, G any](all engine.Dataset[order], key func(order) K, groups engine.Dataset[engine.KV[K, G]], figure func(G) float64) engine.Dataset[order] {
	return engine.JoinOn(engine.KeyBy(all, key), groups,
		func(o *engine.KV[K, order], g *engine.KV[K, G]) engine.Match { return engine.Equal(&o.Key, &g.Key) },
		func(o engine.KV[K, order], g engine.KV[K, G]) order {
			o.Value.Amount /= figure(g.Value)
			return o.Value
		})
}

func main() { local.Main(Job) }
