//go:build integration

package suite

import "testing"

func TestCheckpointed(t *testing.T) {
	rows, err := checkpointed(t.Context(), newConfig(t))
	if err != nil || len(rows) != 3 || len(rows[1].Targets) != 2 {
		t.Errorf("%+v, %v", rows, err)
	}
}

func TestIterate(t *testing.T) {
	rows, err := iterate(t.Context(), newConfig(t))
	if err != nil || len(rows) != 9 || len(rows[3].Targets) != 1 || len(rows[8].Targets) != 1 {
		t.Errorf("%+v, %v", rows, err)
	}
}
