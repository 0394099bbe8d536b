package tablesink

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"fletch/engine/exec"
	"fletch/fault"
	"fletch/format/internal/flat"
	"fletch/format/internal/table"
	"fletch/internal/base/data/batch"
	"fletch/internal/base/data/gather"
)

const (
	// A partition gets a file of the task's own if it has minOwnBytes within windowBytes of rows.
	windowBytes = 16 << 20
	minOwnBytes = 2 << 20
	// extraFileBytes is what a writer takes even if it can reserve no memory. Each open file but one needs that much.
	extraFileBytes = 16 << 20
	// tasksPerGroup is how many tasks shuffle a partition's rows to the same place.
	tasksPerGroup = 128
)

// The first column of a shuffled row begins with one of these.
const (
	rowOf   = "r" // and its table.Key
	filesIn = "f" // and a list of files as JSON; the other columns mean nothing
)

// router is the port of the exchange before a table. Shuffling all rows by partition would leave one task with a whole day, or with a table
// that has no partitions. Shuffling none would make a small file for each task and partition. So the task writes the partitions of which it
// has much, and shuffles the rest.
//
// That choice depends on the free memory, so a repeated task may make another. But the names of a partition's files are shuffled to the same
// place as its rows. So each reader of the shuffle gets the same rows from any attempt, in one form or the other.
type router struct {
	*output
	to exec.Shuffled

	routes map[string]*route // of the partitions that have an open file or rows in the window
	open   int               // files
	window []waiting
	held   int64 // for the window
	seen   int64 // bytes since the window was last emptied, with those that have bypassed it

	source   *gather.Source
	gathered *gather.Builder
	anyRow   arrow.Record
}

// route is where the rows of a partition go.
type route struct {
	label string // rowOf and its key
	part  uint32
	bytes int64       // of router.seen
	files *fileWriter // nil if the rows are shuffled
	rows  []uint32    // of the batch that is being divided
}

// waiting is a batch with the routes of its consecutive rows.
type waiting struct {
	rec  arrow.Record
	runs []run
}

type run struct {
	*route
	n int
}

func newRouter(o *output, to exec.Shuffled) (_ *router, err error) {
	r := &router{output: o, to: to, routes: map[string]*route{}, source: gather.NewSource(o.records)}
	r.gathered, err = gather.NewBuilder(o.records)
	return r, err
}

func (r *router) Write(rec arrow.Record, _ []uint32) error {
	if r.task.Search != nil {
		return cmp.Or(r.partitioner.check(rec), r.partitioner.each(rec, func([]byte, int) {}))
	}
	return r.blame(r.add(rec))
}

// blame starts a search for the record that an error is about.
func (r *router) blame(err error) error {
	if fault.ClassOf(err) == fault.User {
		return r.exchange.BadRecord(err)
	}
	return err
}

func (r *router) add(rec arrow.Record) (err error) {
	w, size := waiting{rec: rec}, batch.SizeOf(rec)
	rowBytes := size/rec.NumRows() + 1
	if err := r.partitioner.each(rec, func(key []byte, rows int) {
		if len(w.runs) == 0 || w.runs[len(w.runs)-1].label[len(rowOf):] != string(key) {
			w.runs = append(w.runs, run{route: r.routeOf(key)})
		}
		last := &w.runs[len(w.runs)-1]
		last.n, last.bytes = last.n+rows, last.bytes+int64(rows)*rowBytes
	}); err != nil {
		return fault.WithClass(fault.User, err)
	}
	const runBytes = 32
	r.seen, size = r.seen+size, size+runBytes*int64(len(w.runs))
	// The batch waits only for a partition that is on its way to a file.
	settled := len(r.window) == 0 && !slices.ContainsFunc(w.runs, func(x run) bool {
		const share = 2 * windowBytes / minOwnBytes
		return x.files == nil && (x.bytes*share >= r.seen || int64(x.n)*share >= rec.NumRows())
	})
	switch {
	case r.seen >= windowBytes, !settled && len(r.routes) == 1 && r.seen >= minOwnBytes, !settled && !r.hold(size):
		r.window = append(r.window, w)
		return r.flush()
	case settled:
		return r.divide(w)
	}
	all := make([]uint32, rec.NumRows())
	for i := range all {
		all[i] = uint32(i)
	}
	w.rec, err = gather.Rows(rec, all)
	r.window = append(r.window, w)
	return err
}

// hold reserves memory for the window. Enough to notice one large partition is always allowed.
func (r *router) hold(bytes int64) bool {
	if !r.memory.TryHold(bytes) {
		return r.seen < 2*minOwnBytes
	}
	r.held += bytes
	return true
}

func (r *router) routeOf(key []byte) *route {
	to := r.routes[string(key)]
	if to == nil {
		hash := batch.HashOf(batch.HashBytes(key), uint64(r.to.Task/tasksPerGroup))
		to = &route{label: rowOf + string(key), part: batch.Partition(hash, r.to.Partitions)}
		r.routes[string(key)] = to
	}
	return to
}

// flush chooses the partitions that have open files, and empties the window.
func (r *router) flush() error {
	for _, to := range r.routes {
		if to.files == nil || to.bytes > 0 {
			continue
		}
		if err := to.files.close(); err != nil {
			return err
		}
		if to.files, r.open = nil, r.open-1; r.open > 0 {
			r.memory.Drop(extraFileBytes)
		}
	}
	for key, to := range r.routes {
		if to.files == nil && to.bytes >= minOwnBytes && (r.open == 0 || r.memory.TryHold(extraFileBytes)) {
			to.files, r.open = r.writerOf(key), r.open+1
		}
		to.bytes = 0
	}
	for _, w := range r.window {
		r.task.MaybeYield()
		if err := r.divide(w); err != nil {
			return err
		}
	}
	r.memory.Drop(r.held)
	r.window, r.held, r.seen = nil, 0, 0
	maps.DeleteFunc(r.routes, func(_ string, to *route) bool { return to.files == nil })
	return nil
}

// divide passes on the rows of a batch.
func (r *router) divide(w waiting) (err error) {
	if r.anyRow == nil {
		if r.anyRow, err = gather.Rows(w.rec, []uint32{0}); err != nil {
			return err
		}
	}
	if len(w.runs) == 1 && w.runs[0].files != nil {
		return w.runs[0].files.write(w.rec)
	}
	var used []*route
	rest, shuffled, row := new(route), w.runs[:0], uint32(0)
	for _, run := range w.runs {
		to := run.route
		if to.files == nil {
			to, shuffled = rest, append(shuffled, run)
		}
		if len(to.rows) == 0 {
			used = append(used, to)
		}
		for range run.n {
			to.rows, row = append(to.rows, row), row+1
		}
	}
	for err = r.source.Reset(w.rec); err == nil && len(used) > 0; used = used[1:] {
		to, some := used[0], w.rec
		if len(to.rows) < int(row) {
			r.gathered.Reset()
			r.gathered.Append(r.source, to.rows)
			some = r.gathered.Record()
		}
		if to.rows = to.rows[:0]; to != rest {
			err = to.files.write(some)
		} else if err = fault.WithClass(fault.User, r.partitioner.check(some)); err == nil { // here, a bad record can be traced to its input
			err = r.shuffle(some, shuffled)
		}
	}
	return err
}

func (r *router) shuffle(rec arrow.Record, runs []run) error {
	offsets, labels, parts := make([]int32, 1, rec.NumRows()+1), []byte(nil), make([]uint32, 0, rec.NumRows())
	for _, run := range runs {
		for range run.n {
			labels = append(labels, run.label...)
			offsets, parts = append(offsets, int32(len(labels))), append(parts, run.part)
		}
	}
	first := flat.StringColumn(offsets, labels)
	out := array.NewRecord(r.exchange.Moved, append([]arrow.Array{first}, rec.Columns()...), rec.NumRows())
	defer out.Release()
	return r.to.Write(out, parts)
}

// Finish shuffles the descriptions of the task's own files, once these are durable.
func (r *router) Finish(bool) (string, error) {
	defer r.Stop()
	if err := r.flush(); err != nil {
		return "", r.blame(err)
	}
	if err := r.finish(); err != nil {
		return "", err
	}
	r.memory.Drop(int64(max(r.open-1, 0)) * extraFileBytes)
	byPart := map[uint32][]File{}
	for _, f := range r.files {
		part := r.routeOf(table.AppendKey(nil, f.Partition)).part
		byPart[part] = append(byPart[part], f)
	}
	for part, files := range byPart {
		text, err := json.Marshal(files)
		if err == nil {
			err = r.shuffle(r.anyRow, []run{{&route{label: filesIn + string(text), part: part}, 1}})
		}
		if err != nil {
			return "", err
		}
	}
	return "", nil
}
