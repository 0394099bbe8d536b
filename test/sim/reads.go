package sim

// reads is what attempts with the same list of producers have read.
type reads struct {
	// choices are those of the direct and indirect producers whose stage's output depends on order. No other attempt would write the same
	// as one of these.
	choices []*written
}

type readsID struct {
	job     string
	stage   int32
	version uint64
}

// readsOf returns what an attempt has read, or nil if it reads nothing.
func (w *world) readsOf(t *attempt) *reads {
	p := t.producers
	if p == nil {
		return nil
	}
	id := readsID{t.id.Job, p.GetStage(), p.GetVersion()}
	stage, r := &t.job.stages[t.id.Stage], &reads{}
	var all []*written
	if len(t.orders.Pieces) > 0 { // each task has its own
		all = t.reads[stage.Root]
	} else if known := w.reads[id]; known != nil {
		return known
	} else {
		w.reads[id] = r
	}
	for _, name := range p.GetAttempts() {
		all = append(all, w.written[name])
	}
	seen := map[*written]bool{}
	choose := func(x *written) {
		// What an earlier round has written is final.
		if over := stage.Loop != 0 && t.job.stages[x.id.Stage].Loop == stage.Loop && x.id.StageAttempt < t.orders.Turn; !seen[x] && !over {
			seen[x] = true
			r.choices = append(r.choices, x)
		}
	}
	for _, x := range all {
		if t.job.stages[x.id.Stage].OrderDependent {
			choose(x)
		}
		if x.reads != nil {
			for _, c := range x.reads.choices {
				choose(c)
			}
		}
	}
	return r
}
