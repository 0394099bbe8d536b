package joins

import "math/rand/v2"

// Reorder shuffles the inputs of a join in place, and returns them. Equal seeds give equal orders, and seed 0 changes nothing.
func Reorder[Input any](inputs []Input, seed uint64) []Input {
	if seed != 0 {
		rand.New(rand.NewPCG(seed, 0)).Shuffle(len(inputs), func(i, j int) { inputs[i], inputs[j] = inputs[j], inputs[i] })
	}
	return inputs
}
