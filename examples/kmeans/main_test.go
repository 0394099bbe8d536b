package main

import (
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"go.uber.org/goleak"

	"fletch/examples/internal/exampletest"
	"fletch/local"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func write(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "points.txt")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestWells(t *testing.T) {
	want := `{"centre":[1.5,1.5],"points":4}` + "\n" + `{"centre":[11,11],"points":4}` + "\n" + `{"centre":[21,1],"points":3}` + "\n"
	if got := exampletest.Run(t, Job, local.Config{Check: true}, "--input", "points").Text("out"); got != want {
		t.Errorf("got\n%s", got)
	}
}

// TestFixedPoint checks that each centre is the mean of the points that are nearest to it.
func TestFixedPoint(t *testing.T) {
	random := rand.New(rand.NewPCG(5, 6))
	var points [][]float64
	var text strings.Builder
	for range 2000 {
		p := []float64{random.NormFloat64(), 3 * random.NormFloat64(), random.Float64()}
		points = append(points, p)
		fmt.Fprintln(&text, p[0], p[1], p[2])
	}
	var clusters []cluster
	for line := range strings.Lines(exampletest.Run(t, Job, local.Config{Partitions: 3}, "--input", write(t, text.String()), "--k", "5", "--iterations", "500").Text("out")) {
		var c cluster
		if err := json.Unmarshal([]byte(line), &c); err != nil {
			t.Fatal(err)
		}
		c.ID, clusters = uint64(len(clusters)), append(clusters, c)
		clusters[c.ID].ID = c.ID
	}
	sums := make([]total, len(clusters))
	for _, p := range points {
		for got := range nearest(p, clusters) {
			sums[got.Cluster].Points++
			sums[got.Cluster].Sum = addVector(sums[got.Cluster].Sum, p)
		}
	}
	for i, c := range clusters {
		if sums[i].Points != c.Points || math.Abs(sums[i].Sum[1]/float64(c.Points)-c.Centre[1]) > 1e-9 {
			t.Errorf("cluster %+v has the points %+v", c, sums[i])
		}
	}
	if len(clusters) != 5 {
		t.Errorf("%d clusters", len(clusters))
	}
}

func TestMistakes(t *testing.T) {
	for want, text := range map[string]string{`"x" is not a finite number`: "1 2\n1 x\n", "the same number of coordinates": "1 2\n3 4 5\n6 7\n8 9\n"} {
		if _, err := exampletest.TryRun(t, Job, local.Config{}, "--input", write(t, text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v", text, err)
		}
	}
}

func TestStrayArgument(t *testing.T) { exampletest.Stray(t, Job) }
