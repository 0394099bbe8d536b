package transfer

import (
	"fmt"

	"fletch/shuffle"
)

// selection is the stream of a query: its blocks, one after the other.
type selection []*shuffle.Block

// refusal is the body of a response without blocks. It lists the outputs that are missing or damaged, if any.
type refusal struct {
	Attempts []string `json:"lost,omitempty"`
	Reason   string   `json:"reason"` // of the first
}

func (r *refusal) add(attempt, reason string) {
	if len(r.Attempts) == 0 {
		r.Reason = reason
	}
	r.Attempts = append(r.Attempts, attempt)
}

// choose looks up the blocks of a query, up to the partition in which the requested part ends. It returns the outputs that are missing, or an error of this process.
func (r *Registry) choose(job string, q shuffle.Query) (selection, *refusal, error) {
	files := make([]*shuffle.File, len(q.Attempts))
	for i, a := range q.Attempts {
		files[i] = r.file(job, a)
	}
	blocks := make(selection, 0, len(files))
	for p, length := q.Lo, int64(0); p < q.Hi && length-q.Offset < q.Limit; p++ {
		lost := &refusal{}
		for i, f := range files {
			if f == nil {
				lost.add(q.Attempts[i], fmt.Sprintf("attempt %s has no output here", q.Attempts[i]))
				continue
			}
			b, err := f.Block(q.Exchange, p)
			switch {
			case shuffle.Exhausted(err):
				return nil, nil, err
			case err != nil:
				lost.add(q.Attempts[i], err.Error())
			default:
				blocks, length = append(blocks, b), length+b.Length()
			}
		}
		if len(lost.Attempts) > 0 {
			return nil, lost, nil
		}
	}
	return blocks, nil, nil
}

func (s selection) length() (n int64) {
	for _, b := range s {
		n += b.Length()
	}
	return n
}

// boundary returns where the first unit ends that reaches n, or the end of the stream.
func (s selection) boundary(n int64) (end int64) {
	for _, b := range s {
		if end+b.Length() >= n {
			return end + b.Boundary(n-end)
		}
		end += b.Length()
	}
	return end
}
