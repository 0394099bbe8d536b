package view

import (
	"reflect"
	"testing"

	"fletch/internal/base/diag/tally"
	"fletch/internal/base/plan"
	"fletch/report"
)

// joinsGraph has a JoinAll of three inputs (nodes 3 to 8), and a JoinOn of its result with the first source (nodes 10 to 12).
func joinsGraph() *plan.Graph {
	source := func(name string) plan.Node {
		return plan.Node{Kind: plan.Source, Op: "Read", Source: &plan.Input{Patterns: []string{name}}}
	}
	exchange := func(op string, input int) plan.Node {
		return plan.Node{Kind: plan.Exchange, Op: op, Inputs: []int{input}}
	}
	join := func(op, site string, left int) plan.Node {
		return plan.Node{Kind: plan.Join, Op: op, Site: site, Inputs: []int{left, left + 1}}
	}
	nodes := []plan.Node{
		source("orders"), source("customers"), source("nations"),
		exchange("JoinAll.Order", 0), exchange("JoinAll.Customer", 1), join("JoinAll", "a.go:4", 3),
		exchange("JoinAll.joined", 5), exchange("JoinAll.Nation", 2), join("JoinAll", "a.go:4", 6),
		{Kind: plan.Narrow, Op: "Map", Inputs: []int{8}},
		exchange("JoinOn.left", 9), exchange("JoinOn.right", 0), join("JoinOn", "a.go:6", 10),
	}
	for id := range nodes {
		nodes[id].ID = id
	}
	nodes[8].MultiJoin = &plan.MultiJoin{Keys: []plan.InputSet{0b011, 0b110}}
	return &plan.Graph{Nodes: nodes}
}

// The customers are first joined with their nations.
func TestJoinsOfTree(t *testing.T) {
	var rows tally.Variables
	*rows.Of(tally.Key{Kind: tally.JoinResults, Node: 5}) = 10
	*rows.Of(tally.Key{Kind: tally.JoinDropped, Node: 6, By: 7}) = 900
	*rows.Of(tally.Key{Kind: tally.JoinResults, Node: 8}) = 80
	got := describeJoins(joinsGraph(), []plan.Stage{{Root: 8, JoinTree: plan.JoinTree{{1, 2}, {0, 3}}}}, rows.Counts())
	want := []report.JoinInput{
		{Name: "Order", Filters: []report.JoinFilter{{KeysOf: "Customer + Nation", Dropped: 900}}},
		{Name: "Customer", JoinedRows: 80},
		{Name: "Nation", Depth: 1, JoinedRows: 10},
	}
	if len(got) != 1 || !reflect.DeepEqual(got[0].Inputs, want) {
		t.Errorf("the joins are\n%+v, want the inputs\n%+v", got, want)
	}
}

func TestJoins(t *testing.T) {
	var rows tally.Variables
	count := func(kind tally.Kind, node, by int, n int64) {
		*rows.Of(tally.Key{Kind: kind, Node: node, By: by}) = n
	}
	check := func(want ...report.Join) {
		t.Helper()
		got := describeJoins(joinsGraph(), []plan.Stage{{Root: 8, JoinTree: plan.JoinTree{{2, 1}, {3, 0}}}}, rows.Counts())
		if !reflect.DeepEqual(got, want) {
			t.Errorf("the joins are\n%+v, want\n%+v", got, want)
		}
	}
	check()

	count(tally.JoinInput, 3, 0, 1)
	count(tally.JoinInput, 4, 0, 100)
	count(tally.JoinDropped, 4, 3, 90)
	count(tally.JoinResults, 5, 0, 10)
	count(tally.JoinDropped, 6, 7, 2)
	count(tally.JoinInput, 7, 0, 1000)
	count(tally.JoinDropped, 7, 6, 20)
	count(tally.JoinDropped, 7, 4, 900)
	count(tally.JoinResults, 8, 0, 80)
	all := report.Join{Node: 8, Operator: "JoinAll", Site: "a.go:4", MultiWay: true, Rows: 80, Inputs: []report.JoinInput{
		{Name: "Nation", Rows: 1},
		{Name: "Customer", Rows: 100, JoinedRows: 10, Filters: []report.JoinFilter{
			{KeysOf: "Nation", Dropped: 90}, {KeysOf: "Order", Dropped: 2, AfterJoin: true},
		}},
		{Name: "Order", Rows: 1000, JoinedRows: 80, Filters: []report.JoinFilter{
			{KeysOf: "Customer", Dropped: 900}, {KeysOf: "Nation + Customer", Dropped: 20},
		}},
	}}
	check(all)

	count(tally.JoinInput, 10, 0, 80)
	count(tally.JoinResults, 12, 0, 5)
	count(tally.JoinInput, 11, 0, -1)     // only a faulty program's count can be negative,
	count(tally.JoinDropped, 11, 99, 100) // or name a node that does not exist
	check(all, report.Join{Node: 12, Operator: "JoinOn", Site: "a.go:6", Rows: 5, Inputs: []report.JoinInput{
		{Name: "left: JoinAll (a.go:4)", Rows: 80}, {Name: "right: orders", JoinedRows: 5},
	}})
}
