package suite

import "fletch/bench/analyses"

// analysesWorkload has no targets: it shows how fast jobs are that nobody has tuned.
var analysesWorkload = workload{
	title: "CI logs", queries: analyses.Set, generate: generateWithPython("make_analyses.py"),
	floats:    []string{"mean_test"},
	job:       "./jobs/analyses",
	opponents: allPeers,
}
