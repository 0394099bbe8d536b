package planner

import (
	"fmt"
	"slices"
	"testing"

	"fletch/internal/base/plan"
	"fletch/internal/base/plan/plantest"
)

// TestLastRead says which shuffles may be deleted piece by piece while they are read.
func TestLastRead(t *testing.T) {
	for graph, want := range map[string]string{
		"read a | shuffle hash combine | write b":                                                                           "[1]",
		"x = read a | shuffle hash combine\nx | write b\nx | shuffle hash combine | write c":                                "[3]", // one stage reads x and writes a shuffle
		"read a | shuffle row | shuffle hash combine | write b":                                                             "[2]",
		"l = read a | shuffle hash\nr = read b | shuffle hash\nj = join l r | shuffle row | shuffle hash combine | write b": "[]", // the rows may be dealt out anew
		"s = read a | shuffle one\nread b | Map with s | shuffle hash combine | write c":                                    "[4]",
		"s = read a | shuffle hash combine\ns | write c\nread b | Map with s | write d":                                     "[]",
		"l = read a | shuffle hash keep\nr = read b | shuffle hash keep\njoin l r | write c":                                "[1 3]",
		"l = read a | shuffle hash keep\nr = read b | shuffle hash keep\nlookup l r | write c":                              "[1]", // every task may look up what b has
		"s = read a | shuffle one sample\nread a | shuffle range ordered with s | write b : int64":                          "[3]",
	} {
		g, err := plantest.Parse(graph)
		if err != nil {
			t.Fatal(err)
		}
		stages, err := rules.Stages(g)
		if err != nil {
			t.Fatal(err)
		}
		facts := plan.Facts{Splits: map[int][]plan.Split{}}
		for i := range g.Nodes {
			if g.Nodes[i].Kind == plan.Source {
				facts.Splits[i] = []plan.Split{{Bytes: 1 << 30}}
			}
		}
		if stages, err = rules.Settle(g, stages, facts); err != nil {
			t.Fatal(err)
		}
		got := []int{}
		for i := range stages {
			got = append(got, plan.LastRead(g, stages, &stages[i])...)
		}
		slices.Sort(got)
		if fmt.Sprint(got) != want {
			t.Errorf("%s: %v, want %s", graph, got, want)
		}
	}
}
