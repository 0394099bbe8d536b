package report

import (
	"maps"
	"testing"

	"fletch/internal/diag/joinrows"
)

func TestRowsOfJoinsAreNotAmongTheCounters(t *testing.T) {
	var rows joinrows.Set
	*rows.Of(joinrows.ID{Kind: joinrows.Results, Node: 4}) = 7
	*rows.Of(joinrows.ID{Kind: joinrows.Dropped, Node: 2, By: 3}) = 9
	sums := rows.Counters()
	users := map[string]int64{"bad": 1, "fletch.join/mine": 2}
	maps.Copy(sums, users)

	if got := (Job{}).WithCounters(sums).Counters; !maps.Equal(got, users) {
		t.Errorf("counters = %v, want %v", got, users)
	}
}
