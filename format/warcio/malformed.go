package warcio

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"strings"

	"fletch/fault"
	"fletch/format/internal/input"
)

// A length shows to be wrong only after the scanner has passed it, perhaps by many records, and a compressed file
// can't be read backwards. So at the first malformed record of a file, the reader surveys the whole file, and then
// returns to that record with a list of all malformed ones. It reads a file at most three times.

// malformedError says why the scanner can't find the end of a record.
type malformedError string

func (e malformedError) Error() string { return string(e) }

const (
	errLength malformedError = "the record does not end where its Content-Length says"
	errCut    malformedError = "the file ends within the record"
)

// sampleSurveyBytes is how far a sample looks beyond its first malformed record.
const sampleSurveyBytes = 64 << 20

// resume prepares the reader to continue at the current record, which seems malformed.
func (r *reader) resume(why malformedError) error {
	in, offset := &r.in, r.in.record.Offset
	if in.surveyed { // and has found no end of this record
		err := fmt.Errorf("%s: %w: %s", r.current(), why, rewriteAdvice)
		return in.chunk.Range.Damaged(in.chunk.In.Path, offset, err)
	}
	limit := int64(math.MaxInt64)
	if r.task.Sampled() {
		limit = offset + sampleSurveyBytes
	}
	s := survey{in: in, hold: input.NewHold(in.chunks.Memory)}
	defer s.hold.Release()
	if err := in.rewind(true); err != nil {
		return err
	}
	if err := s.run(limit); err != nil {
		return err
	}
	if err := in.rewind(false); err != nil {
		return err
	}
	in.surveyed, in.malformed = true, s.outline.malformed(offset, s.breaks >= 2)
	in.skipTo(offset)
	return in.err
}

const rewriteAdvice = "copy or write the file again"

// skipMalformed quarantines the record that the survey has listed next.
func (r *reader) skipMalformed() error {
	bad := r.in.malformed[0]
	r.in.malformed = r.in.malformed[1:]
	why := r.in.header(int(min(bad.end-bad.start-1, maxHeaderBytes))) // without the last newline
	if why == nil {
		why = errLength
	} else if _, ok := errors.AsType[malformedError](why); !ok {
		return why
	}
	if r.in.skipTo(bad.end); r.in.offset() < bad.end && r.in.err != nil {
		return r.in.err
	}
	if bad.guessed {
		r.task.Warn("warcio.Read: the end of a malformed record had to be guessed: if it contains an archive, " +
			"check the output for records of that archive, and the quarantine for the number of bytes skipped")
	}
	return r.reject(fmt.Errorf("%w, which makes %d bytes unreadable: %s", why, bad.end-bad.start, rewriteAdvice))
}

// reject quarantines the current record, or returns its error.
func (r *reader) reject(why error) error {
	rec := &r.in.record
	quarantined, err := r.task.Reject(r.in.chunk.In.Path, rec.Offset, []byte(rec.Header), why)
	if quarantined || err != nil {
		return err
	}
	err = fmt.Errorf("%s: %w (--max-failed-records quarantines such records)", r.current(), why)
	return fault.WithClass(fault.User, err)
}

// checkStandard returns why the current record may not be what its writer meant, or nil. Some programs write other
// separators, so the line ends after the content only suggest a wrong length.
func (r *reader) checkStandard(content []byte) error {
	rec, want := &r.in.record, separator
	if !strings.HasSuffix(string(rec.Header), "\r\n") {
		want = "\n\n"
	}
	var why string
	switch gap, size := r.in.gap, int64(len(want)); {
	case gap < size && bytes.HasSuffix(content, []byte(want[:size-gap])):
		why = "the record's Content-Length seems to include the line ends after it"
	case size < gap && gap <= 2*size && r.in.previousGap == size:
		why = "extra line ends follow the record, so its Content-Length may be too small, or that of one that contains it"
	case rec.Date.IsZero() && rec.Header.Get("WARC-Date") != "":
		why = fmt.Sprintf("the record's WARC-Date %.40q is not valid", rec.Header.Get("WARC-Date"))
	default:
		return nil
	}
	return errors.New(why + ": to read such records as they are, give Read the option warcio.Lenient()")
}
