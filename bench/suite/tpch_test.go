package suite

import (
	"math"
	"testing"

	"fletch/bench/report"
	"fletch/bench/tpch"
)

func TestGeometricMeans(t *testing.T) {
	var rows []report.Row
	for i := range tpch.Queries {
		rows = append(rows, report.Row{Contestant: duckdb, Seconds: 3}, report.Row{Contestant: fletch, Seconds: []float64{1, 4}[i%2], PeakMB: float64(i % 8)})
	}
	got := database{}.means(rows)
	if len(got) != 2 || got[1].Contestant != fletch || math.Abs(got[0].Seconds-3)+math.Abs(got[1].Seconds-2) > 1e-9 || got[1].PeakMB != 7 {
		t.Errorf("%+v", got)
	}
}
