package plan

import (
	"encoding/binary"
	"fmt"
	"strconv"
	"strings"
)

const (
	// MaxFailedRecords is how many records a job may quarantine.
	MaxFailedRecords = 1_000_000_000
	// MaxInlineRecords is the greatest limit at which messages and the masters' state have the IDs of the records.
	// A job with a greater limit stores them beside its output.
	MaxInlineRecords = 10_000
)

// ParseMaxFailed parses the value of --max-failed-records: a number, or a percentage. At least one of the results is zero.
func ParseMaxFailed(text string) (records int, share float64, err error) {
	if percent, ok := strings.CutSuffix(text, "%"); ok {
		share, err = strconv.ParseFloat(strings.TrimSpace(percent)+"e-2", 64) // dividing would round twice
	} else {
		records, err = strconv.Atoi(text)
	}
	if _, invalid := MaxFailed(records, share); err != nil || invalid != nil {
		return 0, 0, fmt.Errorf("want a number from 0 to %d, or a share such as 0.1%%", MaxFailedRecords)
	}
	return records, share, nil
}

// MaxFailed returns how many records a job may quarantine whose user has given a number or a share.
func MaxFailed(records int, share float64) (int, error) {
	switch {
	case records < 0 || records > MaxFailedRecords:
		return 0, fmt.Errorf("the job may quarantine %d records: use 0 to %d", records, MaxFailedRecords)
	case share == 0:
		return records, nil
	case records != 0 && records != MaxFailedRecords:
		return 0, fmt.Errorf("the job may quarantine both %d records and a share of %v: set only one of them", records, share)
	case share > 0 && share <= 1:
		return MaxFailedRecords, nil
	}
	return 0, fmt.Errorf("the job may quarantine a share of %v: use 0 to 1", share)
}

// RecordID identifies a record by its content, independently of its position. Equal records have equal IDs,
// unless Occurrence tells them apart.
type RecordID [16]byte

// Occurrence returns the ID of the nth of the records with one content, from 1 on. Zero stands for any of them.
func Occurrence(content RecordID, n uint32) RecordID {
	binary.LittleEndian.PutUint32(content[12:], n)
	return content
}

// Quarantine lists the records that a task skipped because the job's functions fail on them or its source can't read them.
type Quarantine struct {
	Records []RecordID
	IDs     Part   // replaces Records if the job's limit exceeds MaxInlineRecords; it is never published
	First   string // the error of the first record
	Part    Part   // the task's lines of the quarantine file, one per record; Sink is the job's first output, which holds that file
	Lost    Lost
}

// Lost describes the entries of a quarantine that stand for more than an ordinary record.
type Lost struct {
	Files       int64 `json:"files"`        // of which no record is used
	FileParts   int64 `json:"file_parts"`   // of other files
	FileBytes   int64 `json:"file_bytes"`   // of both, as stored
	LongRecords int64 `json:"long_records"` // that exceed --max-line
	LongBytes   int64 `json:"long_bytes"`   // of their text

	Groups       int64 `json:"groups"`        // on which a reducer fails
	GroupRecords int64 `json:"group_records"` // their values
}

// Add adds the counts of o.
func (l *Lost) Add(o Lost) {
	l.Files += o.Files
	l.FileParts += o.FileParts
	l.FileBytes += o.FileBytes
	l.LongRecords += o.LongRecords
	l.LongBytes += o.LongBytes
	l.Groups += o.Groups
	l.GroupRecords += o.GroupRecords
}
