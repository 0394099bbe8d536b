package plan

import "testing"

// Masters must forget the same jobs, whether or not they know the field.
func TestGraphBytesIgnoresStagedTotals(t *testing.T) {
	with := &Graph{Run: &RunSpec{Progress: &Progress{Staged: []StagedTotals{{Rows: 1}}}}}
	without := &Graph{Run: &RunSpec{Progress: &Progress{}}}
	if got, want := GraphBytes(with), GraphBytes(without); got != want {
		t.Errorf("%d bytes with the totals, %d without", got, want)
	}
}
