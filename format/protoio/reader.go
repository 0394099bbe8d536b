package protoio

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"io"

	"github.com/apache/arrow/go/v15/arrow"
	"github.com/apache/arrow/go/v15/arrow/array"

	"fletch/engine/exec"
	"fletch/fault"
	"fletch/format/internal/flat"
	"fletch/format/internal/input"
	"fletch/internal/base/data/bufpool"
	"fletch/internal/base/data/zerocopy"
)

// The limits of a batch. A larger message has a batch of its own.
const (
	batchBytes = 256 << 10
	batchRows  = 16 << 10
)

// task is the part of engine.Task that a reader uses.
type task interface {
	Alive()
	Reject(file string, offset int64, record []byte, why error) (quarantined bool, err error)
}

// reader returns the messages of a split as batches of a wireForm, which the engine decodes. Each batch comes from one
// file.
type reader struct {
	task   task
	alive  func()
	schema *arrow.Schema
	in     *scanner
	inFile bool        // the scanner has begun a file, and has not reached its end
	bad    *badMessage // the last message, until what follows has shown whether its length was right
	err    error       // that ends Next, after the messages before it

	// The batch:
	messages []byte
	ends     []int32 // of the rows in messages, after a zero
	offsets  []int64 // of the rows in the file
}

// badMessage is a message that is malformed or too long.
type badMessage struct {
	offset int64
	text   []byte // for the quarantine
	why    error
}

func newReader(t task, wire *wireForm, in *scanner) *reader {
	return &reader{task: t, alive: t.Alive, schema: wire.codec.Schema(), in: in}
}

// Next implements engine.Reader.
func (r *reader) Next() (arrow.Record, error) {
	r.in.hold.Release()
	r.messages = nil
	r.ends = append(make([]int32, 0, len(r.ends)), 0)
	r.offsets = r.offsets[:0]
	for full := false; !full && r.err == nil; {
		full, r.err = r.step()
	}
	if damage := exec.DamageOf(r.err); damage != nil && r.bad != nil && r.bad.offset < damage.Offset {
		r.err = r.damagedLength()
	}
	if len(r.offsets) == 0 {
		return nil, r.err
	}
	if len(r.messages) < cap(r.messages)/2 { // the engine counts only the used part of a buffer
		r.messages = bytes.Clone(r.messages)
	}
	column := flat.StringColumn(r.ends, r.messages)
	return array.NewRecord(r.schema, []arrow.Array{column}, int64(len(r.offsets))), nil
}

// step reads one message, or goes to the next file. It reports whether the batch has to end first.
func (r *reader) step() (full bool, err error) {
	if !r.inFile {
		r.inFile = true
		r.alive()
		return false, r.in.begin()
	}
	f, ok, err := r.in.peek()
	switch hasRows := len(r.offsets) > 0; {
	case err != nil:
		return false, err
	case !ok:
		r.inFile = false
		return hasRows, r.rejectBad()
	case hasRows && f.length > cap(r.messages)-len(r.messages), len(r.offsets) == batchRows:
		return true, nil
	}
	message, err := r.in.take(f, r.alive)
	if err != nil {
		return false, err
	}
	if r.bad != nil {
		if !isPlausible(message, len(message) == f.length, r.in.message) {
			return false, r.damagedLength()
		}
		if err := r.rejectBad(); err != nil {
			return false, err
		}
	}
	if why := r.in.whyBad(f, message); why != nil {
		r.bad = &badMessage{offset: f.offset, text: quarantined(message), why: why}
	} else {
		r.add(f, message)
	}
	return false, nil
}

// add adds a message to the batch, which has room for it or is empty.
func (r *reader) add(f frame, message []byte) {
	switch {
	case len(r.offsets) > 0:
		r.messages = append(r.messages, message...)
	case len(message) >= batchBytes:
		r.messages = message[:len(message):len(message)]
	default:
		size := min(batchBytes, len(message)+len(r.in.bytes)+len(r.in.ahead)) // a small file needs no large buffer
		r.messages = append(bufpool.Unzeroed(size)[:0], message...)
	}
	r.ends = append(r.ends, int32(len(r.messages)))
	r.offsets = append(r.offsets, f.offset)
}

// rejectBad quarantines the bad message, if there is one, or returns its error.
func (r *reader) rejectBad() error {
	bad := r.bad
	if bad == nil {
		return nil
	}
	r.bad = nil
	if isQuarantined, err := r.task.Reject(r.in.file.Path, bad.offset, bad.text, bad.why); isQuarantined || err != nil {
		return err
	}
	where := input.Position(r.in.file.Path, bad.offset)
	err := fmt.Errorf("%s: %w (--max-failed-records quarantines such records)", where, bad.why)
	return fault.WithClass(fault.User, err)
}

// damagedLength returns the error for a bad message that no good one follows.
func (r *reader) damagedLength() error {
	bad := r.bad
	r.bad = nil
	return r.in.damaged(bad.offset, fmt.Sprintf("%v; no valid message follows it, so a length here or just before "+
		"is probably damaged, and the later messages of the file can't be found", bad.why))
}

// quarantined returns what the quarantine shows of a message. Its JSON can't hold all bytes as they are.
func quarantined(message []byte) []byte {
	return base64.StdEncoding.AppendEncode(nil, message[:min(len(message), keptBytes)])
}

// Print implements exec.Printer, for messages that the engine can't decode.
func (*reader) Print(rec arrow.Record, to io.Writer) {
	messages := rec.Column(0).(*array.String)
	for row := range messages.Len() {
		fmt.Fprintf(to, "%s\n", quarantined(zerocopy.StringBytes(messages.Value(row))))
	}
}

// BytesRead implements exec.Measured.
func (r *reader) BytesRead() int64 { return r.in.total }

// Position implements engine.Reader.
func (r *reader) Position(row int) string { return input.Position(r.Place(row)) }

// Place implements exec.Placed. The offset is that of the message's length.
func (r *reader) Place(row int) (file string, offset int64) { return r.in.file.Path, r.offsets[row] }

// Close waits for a read in progress.
func (r *reader) Close() error { return r.in.close() }
