package main

import (
	"fmt"
	"hash/fnv"
	"iter"
	"math"
	"strconv"
	"strings"

	"fletch/engine"
	"fletch/engine/agg"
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

// member is a point with its cluster.
type member struct {
	Cluster    uint64
	Point      []float64
	Dimensions int // the number of coordinates that every point must have
}

// total sums up the members of a cluster.
type total struct {
	Cluster uint64
	Points  int64
	Sum     []float64
}

// step is one round: it assigns the points to clusters, and returns the clusters with their new centres.
func step(clusters engine.Dataset[cluster], points engine.Dataset[[]float64]) engine.Dataset[cluster] {
	members := engine.Process(engine.Broadcast(points, clusters, nearest), checkDimensions)
	totals := engine.Summarize(members, func(m *member, t *total) agg.Columns {
		return agg.Columns{
			agg.Key(&t.Cluster, &m.Cluster), agg.Count(&t.Points), agg.FoldFunc(&t.Sum, &m.Point, addVector, addVector),
		}
	})
	return engine.LeftJoinOn(clusters, totals, func(c *cluster, t *total) engine.Match { return engine.Equal(&c.ID, &t.Cluster) }, move)
}

// nearest assigns a point to the cluster with the nearest centre.
func nearest(point []float64, clusters []cluster) iter.Seq[member] {
	best, least := 0, math.Inf(1)
	for i := range clusters {
		if d := squaredDistance(point, clusters[i].Centre); d < least || d == least && clusters[i].ID < clusters[best].ID {
			best, least = i, d
		}
	}
	return func(yield func(member) bool) { yield(member{clusters[best].ID, point, len(clusters[0].Centre)}) }
}

func squaredDistance(a, b []float64) (sum float64) {
	for i := range min(len(a), len(b)) {
		sum += (a[i] - b[i]) * (a[i] - b[i])
	}
	return sum
}

func checkDimensions(_ *engine.Task, m member, emit func(member)) error {
	if len(m.Point) != m.Dimensions {
		return fmt.Errorf("all points must have the same number of coordinates, but one has %d and another %d", len(m.Point), m.Dimensions)
	}
	emit(m)
	return nil
}

// addVector adds a vector to a sum. They have equal lengths, unless one is empty.
func addVector(sum, vector []float64) []float64 {
	if len(sum) == 0 {
		sum = make([]float64, len(vector))
	}
	for i, x := range vector {
		sum[i] += x
	}
	return sum
}

// move moves a cluster's centre to the mean of its points. A cluster without points stays where it is.
func move(c cluster, t engine.Optional[total]) cluster {
	if !t.Valid {
		return cluster{ID: c.ID, Centre: c.Centre}
	}
	centre := make([]float64, len(t.Value.Sum))
	for i, sum := range t.Value.Sum {
		centre[i] = sum / float64(t.Value.Points)
	}
	return cluster{ID: c.ID, Centre: centre, Points: t.Value.Points, Moved: math.Sqrt(squaredDistance(centre, c.Centre))}
}
