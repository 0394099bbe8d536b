package seed

import "testing"

func TestVariable(t *testing.T) {
	t.Setenv(Variable, "")
	fixed := Rand(t).Uint64()
	if got := Get(t); got != 1 {
		t.Errorf("the seed is %d by default, want 1", got)
	}
	t.Setenv(Variable, "77")
	if got := Get(t); got != 77 || Rand(t).Uint64() == fixed {
		t.Errorf("the seed is %d, want 77 and other numbers", got)
	}
}
