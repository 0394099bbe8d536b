package spill

import "fletch/engine/exec"

// Reading is the memory for reading several runs at the same time.
type Reading struct {
	cost int64 // of one run in bytes
	runs int
}

// Bytes returns the memory for all runs.
func (r Reading) Bytes() int64 { return r.cost * int64(r.runs) }

// Reading returns the memory for reading all runs at the same time.
func (l *List) Reading() Reading { return Reading{l.cost(), len(l.All)} }

// cost returns the memory for reading any one run.
func (l *List) cost() (bytes int64) {
	if len(l.All) == 0 {
		return 0
	}
	for _, run := range l.All {
		bytes = max(bytes, run.ReadBytes())
	}
	return bytes + int64(CursorRows(l.rows.Size()))*l.rows.Size()
}

// AwaitReading takes the memory for reading several lists of runs at the same time. It waits for the memory of two runs of each
// list. Then it takes more if the share grants it, and lowers the number of runs of each list to what was granted.
func AwaitReading(t *exec.Task, lists ...*Reading) error {
	wanted := make([]int, len(lists))
	least := int64(0)
	for i, l := range lists {
		wanted[i], l.runs = l.runs, min(l.runs, 2)
		least += l.Bytes()
	}
	if err := t.Await(least); err != nil {
		return err
	}
	for granted := true; granted; {
		granted = false
		for i, l := range lists {
			if l.runs < wanted[i] && t.Share.Take(l.cost) {
				l.runs++
				granted = true
			}
		}
	}
	return nil
}

// adjustReading changes the memory that has been taken after runs were merged. Reading a merged run may cost more than reading
// those that it was made of. If the share refuses the difference, fewer runs are read at a time, but at least two.
func adjustReading(t *exec.Task, read *Reading, cost int64) {
	taken := read.Bytes()
	read.cost = max(read.cost, cost)
	for read.runs > 2 && read.Bytes() > taken {
		if t.Share.Take(read.Bytes() - taken) {
			return
		}
		read.runs--
	}
	t.Share.Must(max(read.Bytes()-taken, 0))
	t.Share.Give(max(taken-read.Bytes(), 0))
}
