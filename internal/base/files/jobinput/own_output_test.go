package jobinput_test

import (
	"os"
	"testing"

	"fletch/fault"
	"fletch/internal/base/files/jobinput"
	"fletch/internal/base/plan"
)

func TestOutputInTheInput(t *testing.T) {
	t.Chdir(t.TempDir())
	must(t, os.MkdirAll("in", 0o777))
	must(t, os.MkdirAll("in [1]", 0o777))
	must(t, os.MkdirAll("far", 0o777))
	must(t, os.Symlink("in", "link"))
	must(t, os.Symlink("../far", "in/far"))
	byDay := plan.Location{Path: "out", Suffix: ".txt", Mode: plan.Append, By: []string{"day"}}
	for _, c := range []struct {
		pattern, listed, run string
		output               plan.Location
		onlyNew, stops       bool
	}{
		{pattern: "in", output: appending("in/out"), stops: true},
		{pattern: "in/", output: appending("in/a/_out"), stops: true},
		{pattern: "in/**/*.txt", output: appending("in/out"), stops: true},
		{pattern: "in/*/", output: appending("in/out"), stops: true},
		{pattern: "in/*", listed: "in/june/a.txt", output: appending("in/out"), stops: true},
		{pattern: "in [1]", output: appending("in [1]/out"), stops: true},
		{pattern: "link", output: appending("in/out"), stops: true},
		{pattern: "in", output: appending("link/out"), stops: true},
		{pattern: "in", output: appending("in/far/out"), stops: true},
		{pattern: "in/**/*.parquet", output: plan.Location{Path: "in/t", Table: true}, stops: true},
		{pattern: "in/*", listed: "in/a.txt", output: appending("in/out")},
		{pattern: "in/*.txt", output: appending("in/out"), onlyNew: true},
		{pattern: "in/**/*.csv", output: appending("in/out")},
		{pattern: "in", output: appending("in/.out")},
		{pattern: "in", output: appending("in/_temporary/out")},
		{pattern: "in", output: appending("in2")},
		{pattern: "-", output: appending("-")},

		// A job that creates a directory.
		{pattern: "in", output: at("in/out")},
		{pattern: "in", output: replacing("in/out"), stops: true},
		{pattern: "in", output: at("in/june"), run: "june", stops: true},
		{pattern: "in", output: at("in/june"), onlyNew: true, stops: true},

		// A source that names the output.
		{pattern: "out", output: appending("out")},
		{pattern: "out/*.txt", output: appending("out")},
		{pattern: "link", output: appending("in")},
		{pattern: "out", output: appending("out"), onlyNew: true, stops: true},
		{pattern: "out/day=2026-*/*.txt", output: byDay, onlyNew: true, stops: true},
		{pattern: "out/inbox", output: byDay, onlyNew: true},
		{pattern: "in", output: plan.Location{Path: "in/out", Mode: plan.Append, CopyOf: "in/old"}},

		// Stores.
		{pattern: "s3://b", output: appending("s3://b/out/"), stops: true},
		{pattern: "s3://b/in/?region=r", output: appending("s3://b/in/out?region=r"), stops: true},
		{pattern: "s3://b/i?/**", output: appending("s3://b/in/out"), stops: true},
		{pattern: "s3://b/in/*/?region=r", output: appending("s3://b/in/out"), stops: true},
		{pattern: "s3://b/in/*.txt", output: appending("s3://b/in/out")},
		{pattern: "s3://b/out/", output: appending("s3://b/out?region=r")},
		{pattern: "gs://b/in", output: appending("s3://b/in/out")},
		{pattern: "az://c/in?account=a", output: appending("az://c/in/out?account=b")},
	} {
		g := &plan.Graph{Run: &plan.RunSpec{ID: c.run}, Nodes: []plan.Node{
			{Source: &plan.Input{Patterns: []string{"elsewhere", c.pattern}, OnlyNew: c.onlyNew}},
			{ID: 1, Sink: &c.output},
		}}
		if c.output.Table {
			g.Nodes[1].Connector = &plan.Connector{}
		}
		splits := map[int][]plan.Split{0: {{}}}
		if c.listed != "" {
			splits[0][0].Files = []plan.FileRange{{Path: c.listed}}
		}
		err := jobinput.CheckOwnOutputs(t.Context(), g, splits)
		if fault.IsStop(err) != c.stops || err != nil && !c.stops {
			t.Errorf("%s and %s: got %v", c.pattern, c.output.Path, err)
		}
	}
}
