// Package seed gives randomized tests their seed. It is fixed, so that a test fails only because of a change. make soak explores
// other seeds through FLETCH_TEST_SEED. Importing the package also seeds rapid.
//
// This package is not an API.
package seed

import (
	"cmp"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"testing"

	_ "pgregory.net/rapid" // defines -rapid.seed
)

// Variable names the environment variable that replaces the fixed seed.
const Variable = "FLETCH_TEST_SEED"

// init seeds rapid, which would choose a random seed. RAPID_SEED and -rapid.seed take precedence.
func init() {
	if err := flag.Set("rapid.seed", cmp.Or(os.Getenv("RAPID_SEED"), os.Getenv(Variable), "1")); err != nil {
		panic(fmt.Sprintf("%s must be a number: %v", Variable, err))
	}
}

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

// Cases returns how many of n random cases a test runs: all, or a fifth with go test -short, as rapid does.
func Cases(n int) int {
	if testing.Short() {
		return (n + 4) / 5
	}
	return n
}
