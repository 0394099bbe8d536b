//go:build integration

package suite

import "testing"

func TestNewFiles(t *testing.T) {
	rows, err := newFiles(t.Context(), newConfig(t))
	if err != nil || len(rows) != 2 || rows[1].Contestant != fletch || len(rows[1].Targets) != 2 {
		t.Errorf("%+v, %v", rows, err)
	}
}
