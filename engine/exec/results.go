package exec

import (
	"fletch/engine/batch"
	"fletch/engine/internal/layout"
)

// results makes the records of an aggregation from its keys and accumulators.
type results struct {
	*output
	keyed *Keyed
	keyer *batch.RowKeyer
}

func newResults(t *Task, x *Keyed, to Stream) *results {
	return &results{newOutput(t, x.Node, x.Out, to), x, x.outKey.Clone()}
}

// add adds the results of normalised keys, which may be kept. It returns false if no more are wanted.
func (r *results) add(keys []string, accs layout.Values) bool {
	r.task.enterMany(r.node)
	for done := 0; done < len(keys); {
		some := keys[done:min(len(keys), done+r.most-r.n)]
		r.typ.Clear(r.next(), len(some)) // keys are decoded to zero values
		r.keyer.DecodeAll(some, r.next(), r.typ.Size)
		for range some {
			r.task.advance()
			r.keyed.Finish(r.next(), accs.At(done))
			done++
			if !r.added(-1) {
				return false
			}
			if r.n == 0 { // large results have ended the vector early
				break
			}
		}
	}
	return true
}
