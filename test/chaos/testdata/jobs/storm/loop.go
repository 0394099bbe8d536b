package main

import (
	"fmt"
	"hash/crc32"

	"fletch/engine"
)

// rounds is enough for the state of the loop to be saved twice.
const rounds = 25

type line = engine.KV[int64, string]

// cell is the state of a line in the loop.
type cell struct {
	Line, Round int64
	Sum         uint32
}

// mix adds another line to the checksum of each line in each round. Its moments are those of stage 3, and their keys are rounds.
func mix(moments string, sums engine.Dataset[line]) engine.Dataset[line] {
	cells := engine.Map(sums, func(l line) cell { return cell{Line: l.Key} })
	cells, _ = engine.Iterate(cells, 2*rounds, func(cells engine.Dataset[cell]) (engine.Dataset[cell], engine.Dataset[bool]) {
		cells = waiting(moments, 3, cells, func(c cell) int64 { return c.Round })
		keyed := engine.KeyBy(cells, func(c cell) int64 { return (c.Line + int64(c.Sum)) % lines })
		next := engine.JoinOn(keyed, sums, sameKey, func(l engine.KV[int64, cell], other line) cell {
			c := l.Value
			return cell{c.Line, c.Round + 1, crc32.Update(c.Sum, crc32.IEEETable, fmt.Append(nil, c.Line, other.Value))}
		})
		return next, engine.Map(next, func(c cell) bool { return c.Round == rounds })
	})
	return engine.Map(engine.SortBy(cells, engine.Asc(func(c cell) int64 { return c.Line })), func(c cell) line {
		return engine.Pair(c.Line, fmt.Sprintf("%08x", c.Sum))
	})
}
