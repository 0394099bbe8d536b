package exec

import (
	"unsafe"

	"fletch/engine/batch"
)

// Groups is a vector of normalised keys with their accumulators. The keys may be kept; the rest is valid during the call that is
// given it.
type Groups struct {
	keys []string
	accs strided
}

// Results returns the consumer of groups that feeds their results to a stream. A result begins with its key, which keyer decodes. Finish
// fills in the rest.
func Results[A, U any](t *Task, node int, keyer *batch.RowKeyer, finish func(result *U, acc *A), to Stream) func(Groups) bool {
	out := to.Consume.(func(U) bool)
	next, texts := vectorFor[U](to)
	vector := make([]U, vectorRows)
	return func(g Groups) bool {
		results := vector[:len(g.keys)]
		defer clear(results) // keys are decoded to zero values
		keyer.DecodeAll(g.keys, unsafe.Pointer(&results[0]), unsafe.Sizeof(results[0]))
		from, bytes := 0, 0 // of the results that have not been passed on
		for i := range results {
			t.advance()
			t.op = node
			finish(&results[i], (*A)(g.accs.at(i)))
			if next == nil {
				if !out(results[i]) {
					return false
				}
				results[i] = *new(U) // it may be large
			} else if bytes += textBytes(unsafe.Pointer(&results[i]), texts); bytes >= vectorBytes || i == len(results)-1 {
				some := results[from : i+1]
				if !next(some, noRows[:len(some)]) {
					return false
				}
				dropLarge(some)
				from, bytes = i+1, 0
			}
		}
		return true
	}
}
