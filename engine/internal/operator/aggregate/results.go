package aggregate

import (
	"unsafe"

	"fletch/engine/exec"
)

// results makes the records of an aggregation from its keys and accumulators.
type results struct {
	*exec.Output
	task  *exec.Task
	keyed *Keyed
	keys  *KeyDecoder
}

func newResults(t *exec.Task, x *Keyed, zoned bool, to exec.Stream) *results {
	return &results{exec.NewOutput(t, x.Node, x.Out, to), t, x, NewKeyDecoder(t, x, zoned)}
}

// add adds the results of normalised keys, which may be kept. It returns false if no more are wanted.
func (r *results) add(keys []string, accs []unsafe.Pointer) bool {
	r.task.EnterMany(r.keyed.Node)
	for done := 0; done < len(keys); {
		some := keys[done:min(len(keys), done+r.Room())]
		r.keyed.Out.Clear(r.Next(), len(some)) // keys are decoded to zero values
		r.keys.Decode(some, accs[done:], r.Next())
		for range some {
			r.task.Advance()
			r.keyed.Finish(r.Next(), accs[done])
			done++
			if !r.Added(-1) {
				return false
			}
			if r.Len() == 0 { // large results have ended the vector early
				break
			}
		}
	}
	return true
}
