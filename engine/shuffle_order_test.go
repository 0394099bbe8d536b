package engine_test

import (
	"strings"
	"testing"

	"fletch/engine"
	"fletch/local"
)

// Users repeat a training run by its seed, so no update of the hash's library may change the order. Long records take
// another path through it than those of ExampleShuffle.
func TestOrderOfLongRecordsIsStable(t *testing.T) {
	var records []string
	for _, letter := range "abcdefghij" {
		records = append(records, strings.Repeat(string(letter), 3000))
	}
	shuffled := engine.Shuffle(engine.FromSlice(engine.NewJob("order"), records), 42)
	letters, err := local.Collect(t.Context(), engine.Map(shuffled, func(s string) string { return s[:1] }))
	if have := strings.Join(letters, ""); err != nil || have != "hcajigbefd" {
		t.Errorf("the order is %s: %v", have, err)
	}
}
