package optest

import (
	"flag"
	"iter"
	"math"
	"runtime"
	"runtime/debug"
	"slices"
	"strconv"
	"testing"

	"pgregory.net/rapid"
)

// defaultChecks is the default of -rapid.checks. make soak asks for more, which also makes FailingSpills exhaustive.
const defaultChecks = 100

func rapidChecks() int { return flag.Lookup("rapid.checks").Value.(flag.Getter).Get().(int) }

// CollectRarely lets garbage grow until the test ends. These tests allocate much and keep little, so the collector would run all the time.
func CollectRarely(t *testing.T) {
	before := debug.SetGCPercent(800)
	t.Cleanup(func() { debug.SetGCPercent(before) })
}

// CheckFraction is rapid.Check with an nth of the inputs, for properties with large inputs. Until covered returns true, it repeats the
// check with twice as many, a few times. The same number would draw the same inputs again, because the seed may be fixed.
func CheckFraction(t *testing.T, n int, covered func() bool, property func(*rapid.T)) {
	t.Helper()
	CollectRarely(t)
	set := func(checks int) {
		if err := flag.Set("rapid.checks", strconv.Itoa(checks)); err != nil {
			t.Fatal(err)
		}
	}
	all := rapidChecks()
	defer set(all)
	for try := range 5 {
		set((all + n - 1) / n << try)
		if rapid.Check(t, property); t.Failed() || covered() {
			return
		}
	}
}

// FailingSpills yields spills with the number of the call that fails in each. In the first one no call fails. It records the stack of
// each call, and the others fail the first and the last call with each stack. So every path by which an error can return is taken,
// without a run for each of hundreds of similar calls.
func FailingSpills(t *testing.T) iter.Seq2[int, *MemorySpill] {
	CollectRarely(t)
	return func(yield func(int, *MemorySpill) bool) {
		type stack [48]uintptr
		var stacks []stack
		dry := &MemorySpill{OnCall: func(int) {
			var s stack
			runtime.Callers(2, s[:])
			stacks = append(stacks, s)
		}}
		if !yield(math.MaxInt, dry) {
			return
		}
		for i, s := range stacks {
			between := slices.Contains(stacks[:i], s) && slices.Contains(stacks[i+1:], s)
			if (!between || rapidChecks() > defaultChecks) && !yield(i+1, &MemorySpill{FailAt: i + 1}) {
				return
			}
		}
	}
}
