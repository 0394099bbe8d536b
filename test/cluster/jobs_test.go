//go:build integration

package cluster

import (
	"path/filepath"
	"testing"

	"fletch/internal/cluster/plugins"
	"fletch/test/harness"
)

// packages are the jobs, by the names of their plugins.
var packages = map[string]string{
	"embed":         "../../examples/embed",
	"enrich":        "../../examples/enrich",
	"calls":         "testdata/jobs/calls",
	"invertedindex": "../../examples/invertedindex",
	"weather":       "../../examples/weather",
	"join":          "../../examples/join",
	"pagerank":      "../../examples/pagerank",
	"streaming":     "../../examples/pipe",
	"terasort":      "../../examples/terasort",
	"wordcount":     "../../examples/wordcount",
	"components":    "../../examples/components",
	"resumed":       "testdata/jobs/resumed",
	"repeated":      "testdata/jobs/repeated",
	"careless":      "testdata/jobs/careless",
	"catalog":       "testdata/jobs/catalog",
	"connected":     "testdata/jobs/connected",
	"daily":         "testdata/jobs/daily",
	"declared":      "testdata/jobs/declared",
	"fickle":        "testdata/jobs/fickle",
	"formats":       "testdata/jobs/formats",
	"halving":       "testdata/jobs/halving",
	"joins":         "testdata/jobs/joins",
	"login":         "testdata/jobs/login",
	"pipeline":      "testdata/jobs/pipeline",
	"planned":       "testdata/jobs/planned",
	"relay":         "testdata/jobs/relay",
	"service":       "testdata/jobs/service",
	"sides":         "testdata/jobs/sides",
	"spoiled":       "testdata/jobs/spoiled",
	"stopping":      "testdata/jobs/stopping",
	"tables":        "testdata/jobs/tables",
	"unruly":        "testdata/jobs/unruly",
}

// plugin returns the plugin of a job.
func plugin(t *testing.T, name string) string {
	t.Helper()
	return fletch.Plugin(t, packages[name])
}

// pluginAlone returns the plugin of a job without the program that fletch build writes behind it.
func pluginAlone(t *testing.T, name string) string {
	t.Helper()
	packed, err := plugins.OpenPacked(plugin(t, name))
	harness.Must(t, err)
	path := filepath.Join(t.TempDir(), name+".so")
	harness.Must(t, packed.Plugin(path))
	harness.Must(t, packed.Close())
	return path
}

// texts is the real input of the word count.
func texts(t *testing.T) string {
	t.Helper()
	return example(t, "wordcount/texts")
}

// example returns the absolute path of an example's file.
func example(t *testing.T, path string) string {
	t.Helper()
	path, err := filepath.Abs("../../examples/" + path)
	harness.Must(t, err)
	return path
}
