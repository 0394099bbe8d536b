package report

import (
	"maps"
	"strings"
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

func TestSummaryShowsOnlyMultiWayJoins(t *testing.T) {
	var out strings.Builder
	Summary(&out, Job{Name: "j", State: Succeeded, Joins: []Join{
		{Operator: "JoinOn", Site: "a.go:2", Inputs: []JoinInput{{Name: "left: a"}, {Name: "right: b"}}},
		{Operator: "JoinAll", Site: "a.go:4", MultiWay: true, Inputs: []JoinInput{
			{Name: "Nation", Rows: 1, Filters: []JoinFilter{{KeysOf: "Customer"}}},
			{Name: "Customer", Rows: 100, JoinedRows: 10, Filters: []JoinFilter{
				{KeysOf: "Nation", Dropped: 90}, {KeysOf: "Order", Dropped: 2, AfterJoin: true},
			}},
			{Name: "Order", Rows: 900, JoinedRows: 80},
		}},
	}})
	const want = `j

JoinAll a.go:4
  INPUT     ROWS  JOINED  DROPPED
  Nation       1
  Customer   100      10  90 by Nation, 2 joined by Order
  Order      900      80

succeeded`
	if !strings.HasPrefix(out.String(), want) {
		t.Errorf("the summary is\n%s\nwant it to begin with\n%s", &out, want)
	}
}
