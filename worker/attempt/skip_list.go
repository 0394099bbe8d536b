package attempt

import (
	"errors"

	"fletch/internal/base/plan"
)

// skipList is the exec.RecordSet of a run.
type skipList struct {
	recordSet           // the records that remain to be skipped
	counts    recordSet // has each watched content once, and once more for each of its records so far
	rest      []byte    // of the last Write
}

// reserve makes room for records to skip, and for others that are only watched. It precedes all other calls.
func (l *skipList) reserve(dir string, skipped, watched int64) error {
	return errors.Join(l.recordSet.reserve(dir, skipped), l.counts.reserve(dir, skipped+watched))
}

// Write adds a sequence of IDs, which may be cut anywhere.
func (l *skipList) Write(p []byte) (int, error) {
	for l.rest = append(l.rest, p...); len(l.rest) >= idBytes; l.rest = l.rest[idBytes:] {
		if err := l.add(plan.RecordID(l.rest)); err != nil {
			return 0, err
		}
	}
	return len(p), nil
}

func (l *skipList) add(id plan.RecordID) error {
	if err := l.recordSet.add(id); err != nil {
		return err
	}
	return l.watch(id)
}

// watch makes Count count the records with the content of an ID.
func (l *skipList) watch(id plan.RecordID) error {
	content := plan.Occurrence(id, 0)
	if known, err := l.counts.change(content, 0); known > 0 || err != nil {
		return err
	}
	return l.counts.add(content)
}

// Watches implements exec.RecordSet.
func (l *skipList) Watches() bool { return l.counts.Len() > 0 }

// Count implements exec.RecordSet.
func (l *skipList) Count(content plan.RecordID) (uint32, error) { return l.counts.change(content, 1) }

func (l *skipList) close() {
	l.table.close()
	l.counts.table.close()
}
