package listing

import (
	"testing"

	"fletch/internal/base/plan"
)

func appending(path string) plan.Location {
	return plan.Location{Path: path, Suffix: ".txt", Mode: plan.Append}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
