// Package main is a loop whose result is sorted, so that one task writes its state in each round.
package main

import (
	"fletch/engine"
	"fletch/format/csvio"
	"fletch/local"
)

type pair = engine.KV[int64, int64]

// Job halves the number of keys, and then mixes their values in each round. Its arguments are the input and the output.
func Job(args []string) (*engine.Job, error) {
	const rounds, keys, modulus = 20, 30_000, 1_000_003
	job := engine.NewJob("halving")
	last := engine.Repeat(csvio.Read[pair](job, args[0]), rounds, func(state engine.Dataset[pair]) engine.Dataset[pair] {
		moved := engine.Map(state, func(p pair) pair { return engine.Pair((p.Key+1)%keys, (3*p.Value+p.Key)%modulus) })
		return engine.Reduce(moved, func(a, b int64) int64 { return a + b })
	})
	csvio.Write(last, args[1])
	return job, nil
}

func main() { local.Main(Job) }
