package render

import (
	"strings"
	"testing"

	"fletch/report"
)

func TestSummaryShowsOnlyMultiWayJoins(t *testing.T) {
	var out strings.Builder
	Summary(&out, report.Job{Name: "j", State: report.Succeeded, Joins: []report.Join{
		{Operator: "JoinOn", Site: "a.go:2", Inputs: []report.JoinInput{{Name: "left: a"}, {Name: "right: b"}}},
		{Operator: "JoinAll", Site: "a.go:4", MultiWay: true, Inputs: []report.JoinInput{
			{Name: "Nation", Rows: 1, Filters: []report.JoinFilter{{KeysOf: "Customer"}}},
			{Name: "Customer", Rows: 100, JoinedRows: 10, Filters: []report.JoinFilter{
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
