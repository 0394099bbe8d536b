package main

import (
	"fmt"
	"hash/crc32"
	"iter"
	"slices"
	"strconv"

	"fletch/engine"
	"fletch/format/sink"
	"fletch/format/textio"
)

// divided has the tasks that the planner makes for many slots: slices of a file, stripes of a hot key, which build a lookup's table together,
// runs of a grouping, and files that span partitions. The input has a line for each group, which begins with its number in eight digits.
func divided(input, output, moments string) *engine.Job {
	job := engine.NewJob("divided")
	number := func(text string) int64 {
		n, err := strconv.ParseInt(text[:8], 10, 64)
		if err != nil {
			panic(err)
		}
		return n
	}
	left := waiting(moments, 0, textio.Read(job, input), func(text string) int64 { return number(text) * sources / groups })
	skewed := engine.KeyBy(left, func(text string) int64 { n := number(text); return n % 2 * n })
	type pair struct{ Left, Right string }
	pairs := engine.JoinOn(skewed, engine.KeyBy(textio.Read(job, input), number), sameKey,
		func(l, r line) pair { return pair{l.Value, r.Value} })
	pairs = waiting(moments, 1, pairs, func(p pair) int64 { return number(p.Left) })
	byLine := engine.Map(pairs, func(p pair) line {
		return engine.Pair(number(p.Left)%lines, p.Left+p.Right[:8])
	})
	names := engine.Map(engine.Range(job, 0, lines), func(n int64) line { return engine.Pair(n, fmt.Sprint("line ", n)) })
	named := engine.JoinOn(byLine, names, sameKey, func(l, r line) line { return engine.Pair(l.Key, l.Value+r.Value) })
	sums := engine.GroupByKey(named, func(key int64, all iter.Seq[string]) iter.Seq[engine.KV[int64, int64]] {
		var sum int64 // the order of a join is not fixed
		for text := range all {
			sum += int64(crc32.ChecksumIEEE([]byte(text)))
		}
		return slices.Values([]engine.KV[int64, int64]{engine.Pair(key, sum)})
	})
	type numbered = engine.KV[int64, engine.KV[int64, int64]]
	shuffled := waiting(moments, 2, engine.Enumerate(engine.Shuffle(sums, 1)), func(sum numbered) int64 { return sum.Value.Key })
	textio.WriteWith(engine.Map(shuffled, func(sum numbered) string { return fmt.Sprint(sum) }), output, sink.FileSize(64<<10))
	return job
}

// sameKey is the condition of a join of KVs.
func sameKey[V, W any](l *engine.KV[int64, V], r *engine.KV[int64, W]) engine.Match {
	return engine.Equal(&l.Key, &r.Key)
}
