// Package seed gives randomized tests their seed. It is fixed, so that a test fails only because of a change. make soak explores
// other seeds through FLETCH_TEST_SEED.
// This package is not an API.
package seed

import (
	"math/rand/v2"
	"os"
	"strconv"
	"testing"
)

// Variable names the environment variable that replaces the fixed seed.
const Variable = "FLETCH_TEST_SEED"

// Get returns the seed. If the test fails, it logs how to repeat it.
func Get(t testing.TB) uint64 {
	t.Helper()
	seed := uint64(1)
	if text := os.Getenv(Variable); text != "" {
		var err error
		if seed, err = strconv.ParseUint(text, 10, 64); err != nil {
			t.Fatalf("%s must be a number: %v", Variable, err)
		}
	}
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("repeat with %s=%d", Variable, seed)
		}
	})
	return seed
}

// Rand returns a generator with the seed of Get. It is not safe for concurrent use.
func Rand(t testing.TB) *rand.Rand {
	t.Helper()
	return rand.New(rand.NewPCG(Get(t), 0))
}
