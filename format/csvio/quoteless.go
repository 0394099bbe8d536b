package csvio

import (
	"slices"
	"sync"

	"fletch/internal/base/plan"
)

// quoteless holds the stretches of files in which the readers of one source have seen no quote. No quoted field can span a stretch that is longer than
// a record may be. So a task that reads a short range need not look that far ahead if its neighbours in the process have. It is safe for concurrent use.
type quoteless struct {
	mu    sync.Mutex
	files map[fileVersion][]stretch // these neither overlap nor touch
}

type fileVersion struct {
	path, stamp string
	size        int64
}

type stretch struct{ from, to int64 }

// add adds a stretch of a file, and returns the length of the known one that contains it. The receiver may be nil.
func (q *quoteless) add(in *plan.FileRange, s stretch) int64 {
	if q == nil || !in.HasVersion() { // the job may run again after the file has changed
		return s.to - s.from
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	file := fileVersion{in.Path, in.Stamp, in.Size}
	apart := slices.DeleteFunc(q.files[file], func(known stretch) bool {
		touches := known.from <= s.to && s.from <= known.to
		if touches {
			s = stretch{min(s.from, known.from), max(s.to, known.to)}
		}
		return touches
	})
	if q.files == nil {
		q.files = map[fileVersion][]stretch{}
	}
	q.files[file] = append(apart, s)
	return s.to - s.from
}
