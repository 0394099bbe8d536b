package join

import "fletch/engine/exec"

// lookupBuilder is the sideBuilder of a *joinTable. It keeps the batches of each range, and indexes them in the order of the partitions.
type lookupBuilder struct {
	join   *Operator
	side   int
	ranges []joinInput
}

func (b *lookupBuilder) read(t *exec.Task, i int, src exec.Source) (granted bool, err error) {
	in := &b.ranges[i]
	in.task, in.src = t, src
	for granted = true; granted && err == nil && !in.ended; {
		t.MaybeYield()
		granted, err = in.fill()
	}
	return granted, err
}

func (b *lookupBuilder) finish(t *exec.Task) (any, error) {
	in := &b.ranges[0]
	in.task, in.shared = t, true
	for i := 1; i < len(b.ranges); i++ {
		next := &b.ranges[i]
		in.batches, in.rows, in.bytes, in.taken = append(in.batches, next.batches...), in.rows+next.rows, in.bytes+next.bytes, in.taken+next.taken
		next.batches, next.taken = nil, 0
	}
	if !in.take(b.join.tableBytes(b.side, in.rows, in.bytes) - in.bytes) {
		return nil, nil
	}
	table, err := b.join.newTable(t, b.side, in)
	if err != nil {
		table.release()
		return nil, err
	}
	in.taken = in.unused // the table keeps the rest
	return table, nil
}

func (b *lookupBuilder) release() {
	for i := range b.ranges {
		b.ranges[i].release()
	}
}
