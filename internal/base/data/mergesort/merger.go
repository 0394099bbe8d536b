package mergesort

import (
	"bytes"
	"unsafe"
)

// Cursor walks the records of a sorted run.
type Cursor interface {
	// Next moves to the next record, and the first call to the first one. It returns false after the last record.
	Next() (bool, error)
	// Key returns the encoded key of the current record. It is valid until the next call of Next.
	Key() []byte
	// Record returns the address of the current record, whose type the caller knows. It is valid until the next call of Next.
	Record() unsafe.Pointer
	// Close releases what the cursor holds. Further calls do nothing.
	Close()
}

// Merger is the cursor over the records of several sorted runs. Of records with equal keys, those of an earlier run come first.
type Merger struct {
	runs    []Cursor
	tree    *loserTree
	started bool
}

// NewMerger returns a cursor that owns runs. They must be before their first records.
func NewMerger(runs []Cursor) *Merger {
	return &Merger{runs: runs, tree: newLoserTree(len(runs), func(a, b int) bool {
		if c := bytes.Compare(runs[a].Key(), runs[b].Key()); c != 0 {
			return c < 0
		}
		return a < b
	})}
}

// Next implements Cursor.
func (m *Merger) Next() (bool, error) {
	if !m.started {
		return m.start()
	}
	if err := m.advance(m.tree.first()); err != nil {
		return false, err
	}
	m.tree.replay()
	return m.tree.more(), nil
}

// start moves all runs to their first records.
func (m *Merger) start() (bool, error) {
	m.started = true
	for run := range m.runs {
		if err := m.advance(run); err != nil {
			return false, err
		}
	}
	m.tree.start()
	return m.tree.more(), nil
}

// advance moves a run to its next record.
func (m *Merger) advance(run int) error {
	more, err := m.runs[run].Next()
	if err != nil {
		return err
	}
	if !more {
		m.tree.end(run)
		return nil
	}
	m.tree.prefixes[run] = Prefix(m.runs[run].Key())
	return nil
}

// Key implements Cursor.
func (m *Merger) Key() []byte { return m.runs[m.tree.first()].Key() }

// Record implements Cursor.
func (m *Merger) Record() unsafe.Pointer { return m.runs[m.tree.first()].Record() }

// Close closes the runs.
func (m *Merger) Close() {
	for _, run := range m.runs {
		run.Close()
	}
}
