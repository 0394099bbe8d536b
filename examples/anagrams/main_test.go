package main

import (
	"slices"
	"testing"

	"fletch/engine"
	"fletch/local"
)

func TestAnagrams(t *testing.T) {
	lines := engine.FromSlice(engine.NewJob("test"), []string{"Listen to the silent", "notes of a stone", "listen"})
	got, err := local.Collect(t.Context(), anagrams(lines))
	if want := []string{"listen silent", "notes stone"}; err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, want %q: %v", got, want, err)
	}
}
