package exec

import (
	"unsafe"

	"fletch/engine/exec/mergesort"
)

// spillBytes is the size of the batches of a run. They are small, as a merge holds some batches of each run.
const spillBytes = 128 << 10

// runs are the sorted runs that an operator has spilled, in the order in which their records came. Of records with equal keys,
// those of an earlier run come first.
//
// For example, a sort of the letters d b e a c d with memory for two records spills the runs bd, ae and cd. If the share has room
// for reading only two runs at a time, two neighbours are merged first, such as abde of bd and ae. The final merge reads abde and
// cd, and its first d is that of the first run, as it was in the input.
type runs struct {
	runList
	typ *Type
	key SortKey
	// fold adds rec to an earlier record with an equal key. It is nil if such records stay separate.
	fold func(into, rec unsafe.Pointer)
	out  *encoder // for all runs
}

func newRuns(t *Task, node int, typ *Type, key SortKey, fold func(into, rec unsafe.Pointer)) runs {
	return runs{runList: runList{task: t, node: node, rows: typ.codec}, typ: typ, key: key, fold: fold}
}

// spill writes the records that the function records adds, in sorted order, as the last run.
func (r *runs) spill(records func(add func(rec unsafe.Pointer))) error {
	run, err := r.write(records)
	if err == nil {
		r.all = append(r.all, run)
	}
	return err
}

func (r *runs) write(records func(add func(rec unsafe.Pointer))) (Run, error) {
	if r.out == nil {
		r.out = newInnerEncoder(r.task, r.node, r.typ, spillBytes, r.writeBatch)
	}
	if err := r.begin(); err != nil {
		return nil, err
	}
	records(func(rec unsafe.Pointer) {
		r.task.advance()
		r.out.add(rec)
	})
	if err := r.out.finish(); err != nil {
		return nil, err
	}
	return r.writer.Close()
}

// openWith opens all runs in their order, followed by the cursor that held returns for the records in memory. If the share has no
// room for that, it calls spill to make these records the last run, and waits for the memory to read two runs. If the share does
// not grant enough for all runs, it merges some of them first. All memory is taken before the first record is read, as downstream
// operators may take the rest of the share afterwards. Closing a cursor gives back its memory.
func (r *runs) openWith(held func() mergesort.Cursor, spill func() error) ([]mergesort.Cursor, error) {
	read := r.reading()
	if r.task.Share.Take(read.bytes()) {
		open, err := r.openRead(read)
		if err != nil {
			return nil, err
		}
		unwound := open // held sorts, which a cancelled attempt does not finish
		defer func() { closeAll(unwound) }()
		open, unwound = append(open, held()), nil
		return open, nil
	}
	if err := spill(); err != nil {
		return nil, err
	}
	return r.openAll()
}

// openAll opens all runs. The caller has released all the memory that it can.
func (r *runs) openAll() ([]mergesort.Cursor, error) {
	read := r.reading()
	if err := r.task.awaitReading(&read); err != nil {
		return nil, err
	}
	return r.openRead(read)
}

// openRead opens all runs with memory that has been taken. It merges some of them first if that is not enough for all.
func (r *runs) openRead(read reading) (open []mergesort.Cursor, err error) {
	defer func() {
		if open == nil {
			r.task.Share.Give(read.bytes())
		}
	}()
	if err := r.mergeTo(&read); err != nil {
		return nil, err
	}
	open, err = r.openSome(r.all, read.cost)
	if err != nil {
		return nil, err
	}
	r.task.Share.Give(read.cost * int64(read.runs-len(open)))
	return open, nil
}

// mergeTo merges runs until all can be read at the same time with the memory that has been taken.
func (r *runs) mergeTo(read *reading) error { return r.runList.mergeTo(read, r.merge) }

// merge makes one run of several neighbours.
func (r *runs) merge(some []Run) (Run, error) {
	open, err := r.openSome(some, 0)
	if err != nil {
		return nil, err
	}
	defer closeAll(open)
	return r.write(func(add func(rec unsafe.Pointer)) {
		r.task.check(r.mergeFolded(open, func(rec unsafe.Pointer, _ []byte) bool { add(rec); return true }))
	})
}

// openSome opens some runs. Each cursor gives back taken bytes, which the caller has taken, when it is closed. After an error, no
// run is open and nothing has been given back.
func (r *runs) openSome(some []Run, taken int64) ([]mergesort.Cursor, error) {
	sources, err := openSources(some)
	if err != nil {
		return nil, err
	}
	open := make([]mergesort.Cursor, 0, len(some)+1) // callers may append the records in memory
	for _, src := range sources {
		open = append(open, newRunCursor(r, src, taken))
	}
	return open, nil
}

func closeAll(open []mergesort.Cursor) {
	for _, c := range open {
		c.Close()
	}
}

// merge feeds the records of sorted runs to f until f returns false: in the order of their keys, and for equal keys in the order
// of the runs. The record and its key are valid during the call.
// Merge closes the runs at the end.
func merge(t *Task, runs []mergesort.Cursor, f func(rec unsafe.Pointer, key []byte) bool) error {
	m := mergesort.NewMerger(runs)
	defer m.Close()
	for {
		more, err := m.Next()
		if err != nil || !more {
			return err
		}
		t.maybeYield()
		if !f(m.Record(), m.Key()) {
			return nil
		}
	}
}

// mergeFolded is merge, but makes one record of those with equal keys if there is a fold.
func (r *runs) mergeFolded(open []mergesort.Cursor, f func(rec unsafe.Pointer, key []byte) bool) error {
	if r.fold == nil {
		return merge(r.task, open, f)
	}
	folded := r.typ.Make(1).First
	var of []byte // the key of folded
	begun, more := false, true
	err := merge(r.task, open, func(rec unsafe.Pointer, key []byte) bool {
		if begun && string(of) == string(key) {
			r.fold(folded, rec)
			return true
		}
		if begun {
			more = f(folded, of)
		}
		r.typ.Copy(folded, rec)
		begun, of = true, append(of[:0], key...)
		return more
	})
	if err == nil && begun && more {
		f(folded, of)
	}
	return err
}
