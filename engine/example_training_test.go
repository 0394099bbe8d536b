package engine_test

import (
	"strconv"
	"strings"

	"fletch/engine"
)

// The order for a seed is the same in every release.
func ExampleShuffle() {
	job := engine.NewJob("example")
	show(engine.Shuffle(engine.Range(job, 0, 6), 42))
	// Output:
	// 5
	// 0
	// 2
	// 4
	// 3
	// 1
}

func ExampleEnumerate() {
	job := engine.NewJob("example")
	show(engine.Enumerate(engine.FromSlice(job, poem)))
	// Output:
	// {0 the rose is red}
	// {1 the violet is blue}
	// {2 the rose is a rose}
}

func ExampleDistinctBy() {
	job := engine.NewJob("example")
	show(engine.DistinctBy(engine.FromSlice(job, []string{"Rose", "violet", "rose", "VIOLET"}), strings.ToLower))
	// Output:
	// Rose
	// violet
}

func ExampleProcess2() {
	job := engine.NewJob("example")
	numbers, rejected := engine.Process2(engine.FromSlice(job, []string{"7", "seven", "12"}),
		func(_ *engine.Task, text string, keep func(int), reject func(string)) error {
			if n, err := strconv.Atoi(text); err == nil {
				keep(n)
			} else {
				reject(text + " is not a number")
			}
			return nil
		})
	show(numbers)
	show(rejected)
	// Output:
	// 7
	// 12
	// seven is not a number
}

func ExampleProcessBatch() {
	job := engine.NewJob("example")
	show(engine.ProcessBatch(engine.FromSlice(job, poem), 2, func(_ *engine.Task, lines []string, emit func(string)) error {
		emit(strings.Join(lines, " / "))
		return nil
	}))
	// Output:
	// the rose is red / the violet is blue
	// the rose is a rose
}

func ExampleRunOn() {
	job := engine.NewJob("example")
	lengths := engine.Map(engine.FromSlice(job, poem), func(line string) int { return len(line) })
	show(engine.RunOn(lengths, engine.Needs{Labels: []string{"gpu"}, MemoryBytes: 1 << 30})) // one process ignores the label
	// Output:
	// 15
	// 18
	// 18
}
