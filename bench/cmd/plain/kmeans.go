package main

import (
	"slices"

	"fletch/bench/gocode"
)

func kMeans(input, output string) {
	byCore := make([][]gocode.Point, cores)
	readParquet[gocode.Point](input + "/points.parquet")(func(core int, p gocode.Point) {
		byCore[core] = append(byCore[core], p)
	})
	all := slices.Concat(byCore...)
	points := distribute(slices.Chunk(all, 1024), func(chunk []gocode.Point, emit func(gocode.Point)) {
		for _, p := range chunk {
			emit(p)
		}
	})
	var centres []gocode.Point
	for _, p := range all {
		if p.ID < gocode.Clusters {
			centres = append(centres, p)
		}
	}
	assign := func(p gocode.Point) (int64, []float32) { return gocode.Nearest(p.Vector, centres), p.Vector }
	centreOf := func(id int64, members *gocode.VectorSum) gocode.Point {
		return gocode.Point{ID: id, Vector: gocode.Centroid{}.Finish(*members)}
	}
	var sums table[int64, *gocode.VectorSum]
	for range gocode.ClusterRounds {
		sums = accumulate(points, assign, gocode.Centroid{})
		centres = nil
		for _, shard := range sums {
			for id, members := range shard {
				centres = append(centres, centreOf(id, members))
			}
		}
	}
	write(output, sums, func(id int64, members *gocode.VectorSum, emit func(gocode.Point)) {
		emit(centreOf(id, members))
	})
}
