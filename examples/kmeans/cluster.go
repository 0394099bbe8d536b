package main

import (
	"fmt"
	"hash/fnv"
	"iter"
	"math"
	"slices"
	"strconv"
	"strings"

	"fletch/engine"
)

// cluster is the state of the loop, and a row of the result.
type cluster struct {
	ID     uint64    `json:"-"`
	Centre []float64 `json:"centre"`
	Points int64     `json:"points"`
	Moved  float64   `json:"-"` // in the last round
}

// parse reads the point of a line. An empty line has none.
func parse(_ *engine.Task, line string, emit func([]float64)) error {
	var point []float64
	for field := range strings.FieldsSeq(strings.ReplaceAll(line, ",", " ")) {
		x, err := strconv.ParseFloat(field, 64)
		if err != nil || math.IsNaN(x) || math.IsInf(x, 0) {
			return fmt.Errorf("%.100q is not a finite number", field)
		}
		point = append(point, x)
	}
	if point != nil {
		emit(point)
	}
	return nil
}

// shuffled orders points in a way that looks random, and is the same in every run.
func shuffled(point []float64) uint64 {
	h := fnv.New64a()
	fmt.Fprint(h, point)
	return h.Sum64() * 0x9e3779b97f4a7c15
}

func newCluster(point []float64) cluster { return cluster{ID: shuffled(point), Centre: point} }

// share is what a cluster gets in a round.
type share struct {
	Sum    []float64 // of its points
	Points int64
	Centre []float64 // where it was
	Mixed  bool      // the points differ in their number of coordinates
}

// nearest gives a point to the cluster with the nearest centre.
func nearest(point []float64, clusters []cluster) iter.Seq[engine.KV[uint64, share]] {
	best, least := 0, math.Inf(1)
	for i := range clusters {
		if d := squaredDistance(point, clusters[i].Centre); d < least || d == least && clusters[i].ID < clusters[best].ID {
			best, least = i, d
		}
	}
	return func(yield func(engine.KV[uint64, share]) bool) {
		yield(engine.Pair(clusters[best].ID, share{Sum: point, Points: 1, Mixed: len(point) != len(clusters[0].Centre)}))
	}
}

func squaredDistance(a, b []float64) (sum float64) {
	for i := range min(len(a), len(b)) {
		sum += (a[i] - b[i]) * (a[i] - b[i])
	}
	return sum
}

// keep gives a cluster its own centre, so that it stays even if it gets no point.
func keep(c cluster) engine.KV[uint64, share] { return engine.Pair(c.ID, share{Centre: c.Centre}) }

func (s share) plus(t share) share {
	if s.Points == 0 {
		s, t = t, s
	}
	s.Sum = slices.Clone(s.Sum) // it may be a point, which other functions read
	for i := range min(len(s.Sum), len(t.Sum)) {
		s.Sum[i] += t.Sum[i]
	}
	if len(t.Centre) > 0 {
		s.Centre = t.Centre
	}
	s.Points, s.Mixed = s.Points+t.Points, s.Mixed || t.Mixed
	return s
}

// move moves a cluster's centre to the mean of its points.
func move(_ *engine.Task, got engine.KV[uint64, share], emit func(cluster)) error {
	s := got.Value
	if s.Mixed {
		return fmt.Errorf("all points must have the same number of coordinates, and one has %d", len(s.Centre))
	}
	c := cluster{ID: got.Key, Centre: slices.Clone(s.Centre), Points: s.Points}
	for i, sum := range s.Sum {
		c.Centre[i] = sum / float64(s.Points)
	}
	c.Moved = math.Sqrt(squaredDistance(c.Centre, s.Centre))
	emit(c)
	return nil
}
