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
	pairs := engine.Values(engine.Join(skewed, engine.KeyBy(textio.Read(job, input), number)))
	pairs = waiting(moments, 1, pairs, func(p engine.Joined[string, string]) int64 { return number(p.Left) })
	byLine := engine.Map(pairs, func(p engine.Joined[string, string]) line {
		return engine.Pair(number(p.Left)%lines, p.Left+p.Right[:8])
	})
	names := engine.Map(engine.Range(job, 0, lines), func(n int64) line { return engine.Pair(n, fmt.Sprint("line ", n)) })
	sums := engine.GroupByKey(engine.Join(byLine, names), func(key int64, all iter.Seq[engine.Joined[string, string]]) iter.Seq[engine.KV[int64, int64]] {
		var sum int64 // the order of a join is not fixed
		for r := range all {
			sum += int64(crc32.ChecksumIEEE([]byte(r.Left + r.Right)))
		}
		return slices.Values([]engine.KV[int64, int64]{engine.Pair(key, sum)})
	})
	type numbered = engine.KV[int64, engine.KV[int64, int64]]
	shuffled := waiting(moments, 2, engine.Enumerate(engine.Shuffle(sums, 1)), func(sum numbered) int64 { return sum.Value.Key })
	textio.WriteWith(engine.Map(shuffled, func(sum numbered) string { return fmt.Sprint(sum) }), output, sink.FileSize(64<<10))
	return job
}
