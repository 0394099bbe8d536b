package api

import (
	"fmt"

	"fletch/internal/base/plan"
)

// maxFirst limits the text that says why a record was quarantined, in bytes. A function's error may quote a record of any
// size.
const maxFirst = 1 << 10

// RecordsOf returns the IDs of records as one sequence of bytes, as messages store them.
func RecordsOf(records []plan.RecordID) []byte {
	var b []byte
	for i := range records {
		b = append(b, records[i][:]...)
	}
	return b
}

// PlanRecords returns the IDs of records in a message.
func PlanRecords(b []byte) ([]plan.RecordID, error) {
	const size = len(plan.RecordID{})
	if len(b)%size != 0 || len(b) > size*plan.MaxInlineRecords {
		return nil, fmt.Errorf("%d bytes are not the IDs of up to %d records", len(b), plan.MaxInlineRecords)
	}
	var records []plan.RecordID
	for ; len(b) > 0; b = b[size:] {
		records = append(records, plan.RecordID(b[:size]))
	}
	return records, nil
}

// QuarantineOf returns the message for the records that a task has quarantined, or nil if there are none.
func QuarantineOf(q *plan.Quarantine) *Quarantine {
	if q == nil {
		return nil
	}
	m := &Quarantine{Records: RecordsOf(q.Records), First: cut(q.First, maxFirst), Part: partOf(&q.Part), Lost: lostOf(q.Lost)}
	if q.IDs.Rows > 0 {
		m.Ids = partOf(&q.IDs)
	}
	return m
}

// Plan returns the quarantine in a message, or nil.
func (m *Quarantine) Plan() (*plan.Quarantine, error) {
	if m == nil {
		return nil, nil
	}
	c := &checker{message: "Quarantine"}
	records, err := PlanRecords(m.GetRecords())
	c.keep(err)
	q := &plan.Quarantine{Records: records, First: m.GetFirst(), Part: c.part(m.GetPart()), Lost: c.lost(m.GetLost())}
	if m.GetIds() != nil {
		q.IDs = c.part(m.GetIds())
	}
	return q, c.err
}

func lostOf(l plan.Lost) *LostInput {
	if l == (plan.Lost{}) {
		return nil
	}
	return &LostInput{
		Files: l.Files, FileParts: l.FileParts, FileBytes: l.FileBytes, LongRecords: l.LongRecords, LongBytes: l.LongBytes,
		Groups: l.Groups, GroupRecords: l.GroupRecords,
	}
}

func (c *checker) lost(m *LostInput) plan.Lost {
	const what = "the lost input"
	return plan.Lost{
		Files: c.size(what, m.GetFiles()), FileParts: c.size(what, m.GetFileParts()), FileBytes: c.size(what, m.GetFileBytes()),
		LongRecords: c.size(what, m.GetLongRecords()), LongBytes: c.size(what, m.GetLongBytes()),
		Groups: c.size(what, m.GetGroups()), GroupRecords: c.size(what, m.GetGroupRecords()),
	}
}
