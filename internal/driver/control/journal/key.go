package journal

import (
	"cmp"
	"maps"
	"slices"

	"fletch/internal/base/plan"
	"fletch/master/state"
)

// tally sums the most frequent keys of an exchange, as the attempts of a stage report them.
type tally struct {
	rows float64            // that went to the exchange
	keys map[string]float64 // of them, by key
}

const (
	// maxTallied is how many keys are added up. The first ones of a skewed input are the frequent ones.
	maxTallied = 100
	// leastShare is the share of the rows that makes a key worth a line.
	leastShare = 0.1
)

// count adds the keys of a result.
func (w *Writer) count(r *plan.Result) {
	for _, s := range r.Shuffles {
		t := w.frequent[s.Exchange]
		if t == nil {
			t = &tally{keys: map[string]float64{}}
			w.frequent[s.Exchange] = t
		}
		rows := float64(max(r.Metrics.RowsIn, 1)) // a stage that writes several exchanges has one number of rows
		t.rows += rows
		for _, f := range r.Frequent {
			if _, known := t.keys[f.Key]; f.Exchange == s.Exchange && (known || len(t.keys) < maxTallied) {
				t.keys[f.Key] += f.Share * rows
			}
		}
	}
}

// keys appends the most frequent key of each exchange that a complete stage has written.
func (w *Writer) keys(dst []byte, j *state.Job, s *state.Stage) []byte {
	for _, x := range s.Outputs {
		t := w.frequent[x]
		if j.Graph.Nodes[x].Kind != plan.Exchange || t == nil {
			continue
		}
		delete(w.frequent, x)
		names := slices.Sorted(maps.Keys(t.keys))
		if len(names) == 0 {
			continue
		}
		most := slices.MaxFunc(names, func(a, b string) int { return cmp.Compare(t.keys[a], t.keys[b]) })
		if share := t.keys[most] / t.rows; share >= leastShare {
			dst = line(dst, Key{"key", x, most, float64(int(share*1000)) / 1000})
		}
	}
	return dst
}
