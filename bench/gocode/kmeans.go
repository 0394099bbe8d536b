package gocode

import "math"

// The parameters of k-means. The first centres are the points with an ID below Clusters.
const (
	Clusters      = 32
	ClusterRounds = 10
)

// Point is a point or a centre. Its coordinates are whole numbers below 256. Distances are therefore exact in any order
// of additions, and all engines assign a point to the same centre.
type Point struct {
	ID     int64
	Vector []float32 `parquet:",list"`
}

// Nearest returns the ID of the nearest centre, or the lowest of several.
func Nearest(vector []float32, centres []Point) (id int64) {
	least := float32(math.MaxFloat32)
	for _, centre := range centres {
		var distance float32
		for i, x := range vector {
			d := x - centre.Vector[i]
			distance += d * d
		}
		if distance < least || distance == least && centre.ID < id {
			id = centre.ID
			least = distance
		}
	}
	return id
}

// VectorSum is the accumulator of Centroid.
type VectorSum struct {
	Sum   []float64
	Count int64
}

// Centroid computes the mean of vectors, rounded down.
type Centroid struct{}

// Add adds a vector.
func (Centroid) Add(acc *VectorSum, vector []float32) {
	if len(acc.Sum) == 0 {
		acc.Sum = make([]float64, len(vector))
	}
	for i, x := range vector {
		acc.Sum[i] += float64(x)
	}
	acc.Count++
}

// Merge adds the vectors of other.
func (Centroid) Merge(acc *VectorSum, other VectorSum) {
	if len(acc.Sum) == 0 {
		acc.Sum = make([]float64, len(other.Sum))
	}
	for i, x := range other.Sum {
		acc.Sum[i] += x
	}
	acc.Count += other.Count
}

// Finish returns the mean.
func (Centroid) Finish(acc VectorSum) []float32 {
	mean := make([]float32, len(acc.Sum))
	for i, sum := range acc.Sum {
		mean[i] = float32(math.Floor(sum / float64(acc.Count)))
	}
	return mean
}
