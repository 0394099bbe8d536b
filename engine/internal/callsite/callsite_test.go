package callsite

import (
	"runtime"
	"testing"
)

func TestInFletch(t *testing.T) {
	for _, test := range []struct {
		function, file string
		want           bool
	}{
		{"fletch/engine/agg.Sum[...]", "fletch/engine/agg/sum.go", true},
		{"fletch/engine/agg_test.TestSum", "fletch/engine/agg/sum_test.go", false},
		{"fletch/engineer.Job", "fletch/engineer/main.go", false},
	} {
		if got := inFletch(&runtime.Frame{Function: test.function, File: test.file}); got != test.want {
			t.Errorf("%s: %v", test.function, got)
		}
	}
}

func TestLibraryOf(t *testing.T) {
	for _, test := range []struct{ function, op, want string }{
		{"fletch/engine/minhash.Duplicates[...]", "Iterate", "minhash.Duplicates"},
		{"fletch/connector/postgres.Read[...]", "connector.Read", "postgres.Read"},
		{"fletch/format/fileio.Process[...]", "Process", "fileio.Process"},
		{"fletch/format/csvio.WriteWith[...]", "csvio.Write.keep", ""},
		{"fletch/engine.Count[...]", "Count", ""},
		{"fletch/local.Collect[...]", "Collect", ""},
		{"fletch/engine/graph.stars.func1", "Map", ""},
		{"", "Map", ""},
	} {
		if got := libraryOf(test.function, test.op); got != test.want {
			t.Errorf("%s adds %s as %q, want %q", test.function, test.op, got, test.want)
		}
	}
}
