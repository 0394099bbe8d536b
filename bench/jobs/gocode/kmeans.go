package main

import (
	"iter"

	"fletch/bench/gocode"
	"fletch/engine"
	"fletch/engine/agg"
	"fletch/format/parquetio"
)

func kMeans(job *engine.Job, dir string) engine.Dataset[gocode.Point] {
	type points = engine.Dataset[gocode.Point]
	all := parquetio.Read[gocode.Point](job, dir+"/points.parquet")
	initial := engine.Filter(all, func(p gocode.Point) bool { return p.ID < gocode.Clusters })
	final, _ := engine.Iterate(initial, gocode.ClusterRounds, func(centres points) (points, engine.Dataset[bool]) {
		next := engine.Summarize(engine.Broadcast(all, centres, assign), func(member, centre *gocode.Point) agg.Columns {
			return agg.Columns{agg.Key(&centre.ID, &member.ID), agg.Fold(&centre.Vector, &member.Vector, gocode.Centroid{})}
		})
		return next, engine.Map(next, func(gocode.Point) bool { return false })
	})
	return final
}

// assign gives a point the ID of its centre.
func assign(p gocode.Point, centres []gocode.Point) iter.Seq[gocode.Point] {
	return func(yield func(gocode.Point) bool) {
		yield(gocode.Point{ID: gocode.Nearest(p.Vector, centres), Vector: p.Vector})
	}
}
