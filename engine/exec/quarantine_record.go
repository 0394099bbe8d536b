package exec

import (
	"encoding/json"
	"errors"
	"fmt"

	"fletch/fault"
	"fletch/internal/base/plan"
	"fletch/internal/base/text/truncate"
)

// FailedRecord is a record on which a function of the job fails, or which its source cannot read.
type FailedRecord struct {
	ID      plan.RecordID
	Failure *OperatorError
	File    string // that has the record; empty if it is in no file
	Offset  int64  // of its first byte in the file; in a compressed file, in the text
	Loss    Loss
	text    []byte // JSON: the record, or a string with its beginning if it is long or has no JSON
	size    int    // of the record's text in bytes if text has only its beginning; otherwise zero
}

// Loss says what a line of the quarantine stands for. It is zero for an ordinary record.
type Loss struct {
	Kind    string `json:"lost,omitempty"`
	Bytes   int64  `json:"lost_bytes,omitempty"`
	Records int64  `json:"lost_records,omitempty"` // of a group
}

// The kinds of a Loss.
const (
	LostFile       = "file"
	LostFilePart   = "file_part"
	LostLongRecord = "long_record"
	LostGroup      = "group"
)

// LongRecord is the reason to reject a record of which a reader passes only the beginning.
type LongRecord struct {
	Bytes int64
	Err   error
}

func (e *LongRecord) Error() string { return e.Err.Error() }

// Failures counts failed records.
type Failures struct {
	Count int
	First []error                   // of up to shownFailed records
	Keep  func(*FailedRecord) error // gets each record; may be nil
	// Guessed is set if an ID does not say which of the records with its content has failed.
	Guessed bool
	// Subject is what a search looks for.
	Subject Subject
	// Refusals makes a search look for records with OperatorError.Refused too, which takes ten times as long.
	Refusals bool
}

func (s *Failures) add(f *FailedRecord) error {
	if s.Count++; s.Count <= shownFailed {
		s.First = append(s.First, f.Failure)
	}
	if s.Keep == nil {
		return nil
	}
	return s.Keep(f)
}

// shownFailed is how many records the error of TooManyFailed shows.
const shownFailed = 3

// NewFailedRecord returns the failed record, and adds it to its failure.
func NewFailedRecord(id plan.RecordID, failure *OperatorError, rec any) FailedRecord {
	text := textOf(rec)
	failure.Record = beginning(text)
	f := FailedRecord{ID: id, Failure: failure, text: text}
	if s, ok := rec.(string); ok && len(text) > maxRecordText {
		text = []byte(s) // the string is cut, not its JSON
	}
	if len(text) > maxRecordText {
		f.size = len(text)
	}
	if f.size > 0 || !json.Valid(text) {
		f.text = encode(truncate.Marked(string(text), maxRecordText, "..."))
	}
	return f
}

// Line returns the record as a line of the quarantine, with the newline: see docs/format/output.md.
func (f *FailedRecord) Line() []byte {
	line := struct {
		Operator string          `json:"operator"`
		Error    string          `json:"error"`
		File     string          `json:"file,omitempty"`
		Offset   *int64          `json:"offset,omitempty"`
		Position string          `json:"position,omitempty"`
		Record   json.RawMessage `json:"record"`
		Size     int             `json:"record_bytes,omitempty"`
		Loss
	}{Operator: f.Failure.Op, Error: ErrorText(f.Failure.Err), File: f.File, Record: f.text, Size: f.size, Loss: f.Loss}
	if f.File != "" {
		line.Offset = &f.Offset
	} else {
		line.Position = f.Failure.Position
	}
	return append(encode(line), '\n')
}

// TooManyFailed is the error of a task that has more failed records than its job may quarantine. It reads like the error of
// package state for a whole job, whose text is part of the replicated state.
func TooManyFailed(first []error, most int) error {
	first = first[:min(len(first), shownFailed)]
	return fault.WithClass(fault.User, fmt.Errorf("too many records fail: the job may set %d aside (--max-failed-records)\n%w", most, errors.Join(first...)))
}

// Quarantine adds an unreadable record to the quarantine. It returns false if the job does not allow that. See engine.Task.Reject.
func (t *Task) Quarantine(file string, offset int64, record []byte, why error) (quarantined bool, err error) {
	if t.MaxFailed == 0 {
		return false, nil
	}
	t.Records++
	id := IDOf(fmt.Appendf(nil, "%s\x00%d\x00%s", file, offset, record))
	if t.Skips(id) {
		return true, nil
	}
	f := NewFailedRecord(id, &OperatorError{Op: t.program[t.root].String(), Position: fmt.Sprintf("%s byte %d", file, offset), Err: why}, string(record))
	f.File, f.Offset = file, offset
	if long, ok := errors.AsType[*LongRecord](why); ok {
		f.Loss = Loss{Kind: LostLongRecord, Bytes: long.Bytes}
	}
	err = t.AddFailed(f)
	return err == nil, err
}

// AddFailed quarantines a record that has had no effect downstream. It returns an error if the task then has more than its job allows.
func (t *Task) AddFailed(f FailedRecord) error {
	if err := t.Rejected.add(&f); err != nil || t.Rejected.Count <= t.MaxFailed {
		return err
	}
	return TooManyFailed(t.Rejected.First, t.MaxFailed)
}
