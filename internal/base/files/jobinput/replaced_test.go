package jobinput_test

import (
	"os"
	"path/filepath"
	"testing"

	"fletch/fault"
	"fletch/internal/base/diag/faulttest"
	"fletch/internal/base/files/jobinput"
	"fletch/internal/base/plan"
)

// TestReplacedObjects refuses to replace an output in a store from which the job reads.
func TestReplacedObjects(t *testing.T) {
	splits := map[int][]plan.Split{0: {{Files: []plan.FileRange{{Path: "s3://bucket/a/out/part-0.csv"}}}}}
	for path, inside := range map[string]bool{
		"s3://bucket/a/out": true, "s3://bucket/a/out/?region=eu-west-1": true, "s3://bucket/a": true, "s3://bucket/a/ou": false, "s3://other/a/out": false,
	} {
		graph := &plan.Graph{Nodes: []plan.Node{{}, {Sink: &plan.Location{Path: path, Mode: plan.Replace}}}}
		err := jobinput.CheckReplaced(graph, splits)
		if inside {
			faulttest.Want(t, err, fault.Permanent, "may not replace "+path, "it reads s3://bucket/a/out/part-0.csv there")
		} else if err != nil {
			t.Errorf("%s: %v", path, err)
		}
	}
}

func TestFailedLookUpAllowsNoReplacement(t *testing.T) {
	path := filepath.Join(t.TempDir(), "out")
	must(t, os.Mkdir(path, 0o777))
	g := &plan.Graph{Nodes: []plan.Node{{Sink: new(replacing(path))}}}
	wantIOError(t, unreadable("out"), func() error { return jobinput.CheckReplaced(g, nil) })
}
