// Package inlined uses the generic loops and decimals as a job does.
package inlined

import "fletch/engine"

type money = engine.Decimal[engine.Places3]

// Total sums squares.
func Total(in engine.Dataset[engine.KV[string, money]]) engine.Dataset[engine.KV[string, money]] {
	return engine.Reduce(engine.MapValues(in, func(m money) money { return engine.MulExact[money](m, m).Add(m) }), money.Add)
}
