package pathname

import (
	"testing"

	"fletch/internal/base/plan"
)

func TestWarnings(t *testing.T) {
	for pattern, want := range map[string]bool{
		"/data/texts": true, "/data/texts/": true, "/data": true, "/data/**/*.csv": true, "/data/**": true, "/data/texts/*/*": true,
		"/data/texts/*/": true, "/data/texts/c*": true, "/data/texts/*": false,
		"/data/text": false, "/data/texts/*.csv": false, "/data/texts/**/*.txt": false, "/data/texts/counts2": false, "s3://data/texts": false, "texts": false,
	} {
		g := &plan.Graph{Nodes: []plan.Node{
			{Source: &plan.Input{Patterns: []string{"/elsewhere", pattern}}}, {Sink: &plan.Location{Path: "/data/texts/counts", Suffix: ".csv"}},
		}}
		if got := Warnings(g); len(got) > 0 != want {
			t.Errorf("%s: %q", pattern, got)
		}
	}
}

func TestWarningOfAnInputWithoutFiles(t *testing.T) {
	for name, in := range map[string]plan.Input{
		"empty":     {Patterns: []string{"/in"}, Found: &plan.Found{}},
		"backlog":   {Patterns: []string{"/in"}, Found: &plan.Found{Waiting: 1}},
		"connector": {Found: &plan.Found{}},
	} {
		in.OnlyNew = true
		if got := Warnings(&plan.Graph{Nodes: []plan.Node{{Source: &in}}}); len(got) > 0 != (name == "empty") {
			t.Errorf("%s: %q", name, got)
		}
	}
}
