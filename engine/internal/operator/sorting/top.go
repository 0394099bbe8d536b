package sorting

import (
	"bytes"
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/exec"
	"fletch/engine/internal/operator/held"
)

// WriteTop returns the stream that writes the first n of its records, in their order, to the only partition.
func WriteTop(t *exec.Task, node int, port exec.Port, typ *exec.Type, order *exec.Top) exec.Stream {
	top := newTop(t, node, typ, order)
	e := exec.NewEncoder(t, node, port, typ)
	return exec.Stream{Consume: top.consume, Wants: top.wants, Top: order, Finish: func() error {
		err := top.feed(func(rec unsafe.Pointer) bool {
			e.Assign(0)
			e.Add(rec)
			return true
		})
		if err != nil {
			return err
		}
		return e.Finish()
	}}
}

// PullTop feeds the first n records of src to a stream in their order.
func PullTop(t *exec.Task, node int, src exec.Source, typ *exec.Type, order *exec.Top, to exec.Stream) error {
	top := newTop(t, node, typ, order)
	if err := exec.Pull(t, src, typ, exec.Stream{Consume: top.consume}); err != nil {
		return err
	}
	return feedAll(t, node, typ, to, top.feed)
}

// top finds the first n records. Of equal records, the earlier one comes first.
//
// It copies candidates into a sorter. Whenever there are twice as many as are wanted, it keeps the first n of them. The last of these
// is the cutoff: only records that come before it are candidates from then on. So most records cost one comparison, and the others
// are sorted twice on average, whatever their order.
type top struct {
	task  *exec.Task
	node  int
	typ   *exec.Type
	n     int
	key   exec.SortKey
	order *exec.Top

	pushed *cutoff // for the source; may be nil
	offers int     // how many more candidates it gets

	candidates *sorter
	out        *exec.Encoder // to candidates
	count      int           // of candidates, including those that out still has
	trimmed    bool          // order.Cutoff is valid
	scratch    []byte        // a key
	numbers    [exec.VectorRows]int32
}

// A trim is not worth its fixed costs before the candidates have this number or size.
const (
	trimRows  = 1024
	trimBytes = 256 << 10
)

func newTop(t *exec.Task, node int, typ *exec.Type, order *exec.Top) *top {
	p := &top{task: t, node: node, typ: typ, n: order.N, key: order.Key, order: order}
	p.candidates = p.newSorter()
	p.out = exec.NewInnerEncoder(t, node, typ, exec.BatchBytes, func(rec arrow.Record) error {
		rec.Retain()
		return p.candidates.add(rec)
	})
	t.AtEnd(func() { p.candidates.release() })
	return p
}

func (p *top) newSorter() *sorter {
	s := newSorter(p.task, p.node, p.typ, held.Order{Key: p.key})
	s.counted = true
	return s
}

func (p *top) consume(v exec.Vector) bool {
	recs, numbers := p.typ.Values(v.First), exec.Numbers(p.numbers[:len(v.Rows)])
	if p.trimmed && p.task.MaxFailed == 0 && len(numbers) > 1 {
		numbers = exec.Narrow(p.order.Fields, recs, numbers, p.order.Cutoff)
	}
	for _, i := range numbers {
		p.task.Advance()
		p.task.SetRow(int(v.Rows[i]))
		p.add(recs.At(int(i)))
	}
	return p.n > 0
}

// add adds a record. It unwinds the run if that fails.
func (p *top) add(rec unsafe.Pointer) {
	within := true
	if p.trimmed && p.task.MaxFailed == 0 {
		p.scratch, within = p.order.KeyUpTo(p.scratch[:0], rec, p.order.Cutoff)
	} else { // a key that fails must do so at its record
		p.scratch = p.key(p.scratch[:0], rec)
	}
	if !within || p.n == 0 || p.trimmed && bytes.Compare(p.scratch, p.order.Cutoff) >= 0 {
		return
	}
	if p.offers > 0 {
		p.offers--
		p.pushed.offer(p.order, rec)
	}
	p.out.AddInput(rec)
	if p.count++; p.count/2 >= p.n && (p.count >= trimRows || p.candidates.bytes >= trimBytes) {
		row := p.task.EnterMany(p.node)
		p.task.AbortOn(p.task.WithOperator(p.trim()))
		p.task.SetRow(row)
	}
}

// trim drops all candidates but the first n.
func (p *top) trim() error {
	if err := p.out.Finish(); err != nil {
		return err
	}
	all := p.candidates
	defer all.release()
	defer all.runs.Drop()
	p.candidates, p.count = p.newSorter(), 0
	keep := func(add func(rec unsafe.Pointer)) {
		p.task.AbortOn(p.first(all, func(rec unsafe.Pointer) bool {
			if p.count++; p.count == p.n {
				p.order.Cutoff, p.trimmed = p.key(p.order.Cutoff[:0], rec), true
				p.pushed.tighten(p.order, rec)
			}
			add(rec)
			return true
		}))
	}
	if len(all.runs.All) > 0 { // memory is short, and they are sorted already
		return p.candidates.runs.Spill(keep)
	}
	keep(p.out.Add)
	return p.out.Flush() // its records are views of the old batches
}

// feed calls f with each of the first n records in their order, until f returns false.
func (p *top) feed(f func(rec unsafe.Pointer) bool) error {
	if err := p.out.Finish(); err != nil || p.n == 0 {
		return err
	}
	return p.first(p.candidates, f)
}

func (p *top) first(s *sorter, f func(rec unsafe.Pointer) bool) error {
	left := p.n
	return s.feed(func(rec unsafe.Pointer) bool {
		left--
		return f(rec) && left > 0
	})
}
