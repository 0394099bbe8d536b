package spill

import (
	"unsafe"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/exec"
	"fletch/internal/base/data/mergesort"
)

// RunBatchBytes is the size of the batches of a run. They are small, as a merge holds some batches of each run.
const RunBatchBytes = 128 << 10

// Runs are the sorted runs that an operator has spilled, in the order in which their records came. Of records with equal keys,
// those of an earlier run come first.
//
// For example, a sort of the letters d b e a c d with memory for two records spills the runs bd, ae and cd. If the share has room
// for reading only two runs at a time, two neighbours are merged first, such as abde of bd and ae. The final merge reads abde and
// cd, and its first d is that of the first run, as it was in the input.
type Runs struct {
	List
	node int // the operator
	Type *exec.Type
	Key  exec.SortKey
	// fold adds rec to an earlier record with an equal key. It is nil if such records stay separate.
	fold   func(into, rec unsafe.Pointer)
	out    *exec.Encoder    // for all runs
	writer exec.SpillWriter // of the run that is being written
}

// NewRuns returns an empty list of runs that are sorted by key. Fold may be nil: see the field.
func NewRuns(t *exec.Task, node int, typ *exec.Type, key exec.SortKey, fold func(into, rec unsafe.Pointer)) Runs {
	return Runs{List: NewList(t, typ.Codec()), node: node, Type: typ, Key: key, fold: fold}
}

// Spill writes the records that the function records adds, in sorted order, as the last run.
func (r *Runs) Spill(records func(add func(rec unsafe.Pointer))) error {
	run, err := r.write(records)
	if err == nil {
		r.All = append(r.All, run)
	}
	return err
}

func (r *Runs) write(records func(add func(rec unsafe.Pointer))) (_ exec.Run, err error) {
	if r.out == nil {
		r.out = exec.NewInnerEncoder(r.task, r.node, r.Type, RunBatchBytes, func(rec arrow.Record) error { return r.writer.Write(rec) })
	}
	if r.writer, err = r.task.Spill.Create(r.rows.Schema()); err != nil {
		return nil, err
	}
	records(func(rec unsafe.Pointer) {
		r.task.Advance()
		r.out.Add(rec)
	})
	if err := r.out.Finish(); err != nil {
		return nil, err
	}
	return r.writer.Close()
}

// OpenWith opens all runs in their order, followed by the cursor that held returns for the records in memory. If the share has no
// room for that, it calls spill to make these records the last run, and waits for the memory to read two runs. If the share does
// not grant enough for all runs, it merges some of them first. All memory is taken before the first record is read, as downstream
// operators may take the rest of the share afterwards. Closing a cursor gives back its memory.
func (r *Runs) OpenWith(held func() mergesort.Cursor, spill func() error) ([]mergesort.Cursor, error) {
	read := r.Reading()
	if r.task.Share.Take(read.Bytes()) {
		open, err := r.OpenRead(read)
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
	return r.OpenAll()
}

// OpenAll opens all runs. The caller has released all the memory that it can.
func (r *Runs) OpenAll() ([]mergesort.Cursor, error) {
	read := r.Reading()
	if err := AwaitReading(r.task, &read); err != nil {
		return nil, err
	}
	return r.OpenRead(read)
}

// OpenRead opens all runs with memory that has been taken. It merges some of them first if that is not enough for all.
func (r *Runs) OpenRead(read Reading) (open []mergesort.Cursor, err error) {
	defer func() {
		if open == nil {
			r.task.Share.Give(read.Bytes())
		}
	}()
	if err := r.MergeTo(&read, r.merge); err != nil {
		return nil, err
	}
	open, err = r.openSome(r.All, read.cost)
	if err != nil {
		return nil, err
	}
	r.task.Share.Give(read.cost * int64(read.runs-len(open)))
	return open, nil
}

// merge makes one run of several neighbours.
func (r *Runs) merge(some []exec.Run) (exec.Run, error) {
	open, err := r.openSome(some, 0)
	if err != nil {
		return nil, err
	}
	defer closeAll(open)
	return r.write(func(add func(rec unsafe.Pointer)) {
		r.task.AbortOn(r.MergeFolded(open, func(rec unsafe.Pointer, _ []byte) bool { add(rec); return true }))
	})
}

// openSome opens some runs. Each cursor gives back taken bytes, which the caller has taken, when it is closed. After an error, no
// run is open and nothing has been given back.
func (r *Runs) openSome(some []exec.Run, taken int64) ([]mergesort.Cursor, error) {
	sources, err := OpenEach(some)
	if err != nil {
		return nil, err
	}
	open := make([]mergesort.Cursor, 0, len(some)+1) // callers may append the records in memory
	for _, src := range sources {
		open = append(open, NewCursor(r.task, src, r.Type, r.Key, taken))
	}
	return open, nil
}

func closeAll(open []mergesort.Cursor) {
	for _, c := range open {
		c.Close()
	}
}

// Merge feeds the records of sorted runs to f until f returns false: in the order of their keys, and for equal keys in the order
// of the runs. The record and its key are valid during the call.
// Merge closes the runs at the end.
func Merge(t *exec.Task, runs []mergesort.Cursor, f func(rec unsafe.Pointer, key []byte) bool) error {
	m := mergesort.NewMerger(runs)
	defer m.Close()
	for {
		more, err := m.Next()
		if err != nil || !more {
			return err
		}
		t.MaybeYield()
		if !f(m.Record(), m.Key()) {
			return nil
		}
	}
}

// MergeFolded is Merge, but makes one record of those with equal keys if there is a fold.
func (r *Runs) MergeFolded(open []mergesort.Cursor, f func(rec unsafe.Pointer, key []byte) bool) error {
	if r.fold == nil {
		return Merge(r.task, open, f)
	}
	folded := r.Type.Make(1).First
	var of []byte // the key of folded
	begun, more := false, true
	err := Merge(r.task, open, func(rec unsafe.Pointer, key []byte) bool {
		if begun && string(of) == string(key) {
			r.fold(folded, rec)
			return true
		}
		if begun {
			more = f(folded, of)
		}
		r.Type.Copy(folded, rec)
		begun, of = true, append(of[:0], key...)
		return more
	})
	if err == nil && begun && more {
		f(folded, of)
	}
	return err
}
