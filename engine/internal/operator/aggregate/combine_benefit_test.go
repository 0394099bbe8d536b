package aggregate

import (
	"math"
	"math/rand/v2"
	"testing"

	"fletch/engine/exec"
)

func TestTableStaysSmallForClusters(t *testing.T) {
	largest := func(keysAfter func(records float64) float64) (keys int) {
		b := newBenefit(8)
		for records := exec.VectorRows; records < 1<<22; records += exec.VectorRows {
			if keys = int(keysAfter(float64(records))); b.tooSmall(exec.VectorRows, keys) {
				break
			}
		}
		return keys
	}
	if keys := largest(func(records float64) float64 { return records / 4 }); keys >= trialKeys {
		t.Errorf("the table grows to %d keys that each come four times in a row", keys)
	}
	if keys := largest(func(records float64) float64 { return 3 * math.Pow(records, 0.8) }); keys < 8*trialKeys {
		t.Errorf("the table is emptied at %d keys although new ones get rarer", keys)
	}
}

func TestTableGrowsIfItWillHaveAllKeys(t *testing.T) {
	for _, c := range []struct{ keys, accBytes, givesUpAt int }{
		{200_000, 8, 0},
		{400_000, 8, 0},
		{1_000_000, 8, trialKeys},
		{40_000, 250, 0},
		{200_000, 250, 8 << 10},
	} {
		b, random := newBenefit(c.accBytes), rand.New(rand.NewPCG(1, 2))
		known, keys, gaveUpAt := make([]bool, c.keys), 0, 0
		for n := 1; n < 5*c.keys && gaveUpAt == 0; n++ {
			if key := random.IntN(c.keys); !known[key] {
				known[key], keys = true, keys+1
			}
			if n%exec.VectorRows == 0 && b.tooSmall(exec.VectorRows, keys) {
				gaveUpAt = keys / exec.VectorRows * exec.VectorRows
			}
		}
		if gaveUpAt != c.givesUpAt {
			t.Errorf("%+v: the table was given up at %d keys", c, gaveUpAt)
		}
	}
}

// TestTrialsGetLonger has keys that come in turn, so that none repeats within the first trial.
func TestTrialsGetLonger(t *testing.T) {
	b := newBenefit(250)
	for range 3 {
		keys := exec.VectorRows
		for !b.tooSmall(exec.VectorRows, keys) {
			keys += exec.VectorRows
		}
		b.emptied(keys)
	}
	if b.trial != trialKeys {
		t.Errorf("the fourth trial has %d keys, want %d", b.trial, trialKeys)
	}
}
