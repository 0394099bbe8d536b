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
