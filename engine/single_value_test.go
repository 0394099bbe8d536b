package engine_test

import (
	"fmt"
	"strings"
	"testing"

	"fletch/engine"
	"fletch/local"
)

func TestValueIsNotSingle(t *testing.T) {
	for _, n := range []int64{0, 2} {
		job := engine.NewJob("test")
		in, value := engine.Range(job, 0, 3), engine.Range(job, 0, n)
		for op, out := range map[string]engine.Dataset[int64]{
			"MapWith":    engine.MapWith(in, value, func(a, b int64) int64 { return a + b }),
			"FilterWith": engine.FilterWith(in, value, func(a, b int64) bool { return a < b }),
		} {
			_, err := local.CollectWith(t.Context(), out, local.Config{MaxFailedRecords: 10})
			if text := fmt.Sprint(err); !strings.Contains(text, op+" (engine/single_value_test.go:") || !strings.Contains(text, fmt.Sprint("has ", n, " records")) {
				t.Errorf("%s with %d values: %v", op, n, err)
			}
		}
	}
}
