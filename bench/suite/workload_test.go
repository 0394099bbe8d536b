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
	got := database{workload: tpchWorkload}.means(rows)
	if len(got) != 2 || got[1].Contestant != fletch || math.Abs(got[0].Seconds-3)+math.Abs(got[1].Seconds-2) > 1e-9 || got[1].PeakMB != 7 {
		t.Errorf("%+v", got)
	}
}

func TestMeanPeaks(t *testing.T) {
	got := meanPeaks([]report.Row{{PeakMB: 1}, {PeakMB: 2}, {PeakMB: 9}, {PeakMB: 8}}, 2)
	if len(got) != 2 || math.Abs(got[0]-3)+math.Abs(got[1]-4) > 1e-9 {
		t.Errorf("got %v, want 3 and 4", got)
	}
}
