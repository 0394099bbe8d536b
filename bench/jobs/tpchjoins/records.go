package main

import "fletch/engine"

type (
	money  = engine.Decimal[engine.Places2]
	amount = engine.Decimal[engine.Places4] // the exact product of two values of money
)

// The columns that several queries read.
type (
	region struct {
		Key int64 `fletch:"r_regionkey"`
	}
	nation struct {
		Key    int64  `fletch:"n_nationkey"`
		Name   string `fletch:"n_name"`
		Region int64  `fletch:"n_regionkey"`
	}
	supplier struct {
		Key    int64 `fletch:"s_suppkey"`
		Nation int64 `fletch:"s_nationkey"`
	}
	customer struct {
		Key    int64 `fletch:"c_custkey"`
		Nation int64 `fletch:"c_nationkey"`
	}
	part struct {
		Key int64 `fletch:"p_partkey"`
	}
	offer struct {
		Part     int64 `fletch:"ps_partkey"`
		Supplier int64 `fletch:"ps_suppkey"`
		Cost     money `fletch:"ps_supplycost"`
	}
	order struct {
		Key      int64 `fletch:"o_orderkey"`
		Customer int64 `fletch:"o_custkey"`
	}
)

var one = engine.DecimalOf[money](1)

func discounted(price, discount money) amount {
	return engine.MulExact[amount](price, one.Sub(discount))
}
