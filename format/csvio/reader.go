package csvio

import (
	"errors"
	"slices"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/format/internal/input"
	"fletch/internal/base/files/readnotes"
	"fletch/internal/base/plan"
)

// maxLineLimit keeps offsets in a text within the 31 bits that a span has for them.
const maxLineLimit = 1 << 30

// reader returns the records of a split, one batch for each block.
type reader struct {
	blocks  *blockReader
	records *records

	last block       // the block of the last batch
	hold *input.Hold // the memory of that batch
	err  error       // the error that ended Next
}

// newReader returns a reader of files whose records have a schema with the layout l. It completes the settings.
func newReader(files []plan.FileRange, schema *arrow.Schema, l *layout, how settings) *reader {
	how.cells, how.readSize, how.lookBack = l.cells, chunkBytes, lookBackBytes
	how.maxLine = min(how.maxLine, maxLineLimit)
	how.peeked = &peeked{Memory: how.memory}
	how.memory = how.peeked
	records := &records{schema: schema, layout: l, wantsUnread: readnotes.WantsUnread(how.ctx)}
	return &reader{blocks: newBlockReader(files, &how), records: records, hold: input.NewHold(how.memory)}
}

// Next returns the records of one block.
func (r *reader) Next() (rec arrow.Record, _ error) {
	if r.err == nil {
		rec, r.err = r.next()
	}
	return rec, r.err
}

func (r *reader) next() (arrow.Record, error) {
	for {
		r.hold.Release()
		b, err := r.blocks.next()
		if err != nil {
			return nil, err
		}
		r.last = b
		// The columns take about as much memory as the text.
		where := input.Position(b.from.in.Path, b.start)
		if err := r.hold.Await(r.hold.Grow(b.end-b.skipped), where+": to decode the record"); err != nil {
			return nil, err
		}
		rec, wrong, err := r.batch(&b)
		if err != nil {
			return nil, err
		}
		if wrong == nil {
			wrong = b.wrong
		}
		switch {
		case wrong != nil && b.guess:
			if r.blocks.current != b.from { // the block was the last of its range
				break
			}
			if err := r.blocks.endRange(); err != nil {
				return nil, err
			}
		case wrong != nil:
			return nil, r.recordError(b, wrong)
		case rec.NumRows() > 0:
			if r.records.wantsUnread {
				r.noteUnread(&b)
			}
			return rec, nil
		}
		if rec != nil {
			rec.Release()
		}
	}
}

// batch makes a batch of a block's records. If a record is wrong and is not quarantined, batch describes the first one.
func (r *reader) batch(b *block) (arrow.Record, *badRecord, error) {
	s := r.blocks.scanner
	r.records.use(b.head.options)
	r.dropHeaders(b)
	for cell := range b.head.dirColumns {
		s.leaveEmpty(cell)
	}
	for _, cell := range b.head.spaces {
		s.trimLeft(b.text, cell)
	}
	if s.escape != 0 {
		b.text = s.rewrite(b.text, func(_ int, f span) []byte { return r.records.unescaped(b.text, f) })
	}
	if r.records.codePage != nil && !b.head.isUTF8 {
		if wrong, err := r.decodeFields(b); wrong != nil || err != nil {
			return nil, wrong, err
		}
	}
	for cell, n := range r.blocks.cells {
		_, lacking := b.head.dirColumns[cell]
		if r.records.emptyStrings && !lacking && arrow.IsBinaryLike(n.field.Type.ID()) {
			s.keepEmpty(cell)
		}
	}
	for {
		if rec, wrong := r.records.batch(b.text, s, 0, s.rows, b.head.dirColumns); wrong == nil {
			return rec, nil, nil
		}
		if wrong, err := r.dropWrong(b, r.records.wrong.row); wrong != nil || err != nil {
			return nil, wrong, err
		}
	}
}

// dropHeaders removes the headers that concatenated files have between their records. If a column is not text, they
// fail to decode, and dropWrong removes them.
func (r *reader) dropHeaders(b *block) {
	s, header := r.blocks.scanner, b.head.header
	isTyped := func(cell int) bool { return cell >= 0 && !arrow.IsBinaryLike(r.blocks.cells[cell].field.Type.ID()) }
	if header == "" || slices.ContainsFunc(b.head.wanted, isTyped) {
		return
	}
	for row, start := range s.starts[:s.rows] {
		line := b.text[afterBOM(b.text, int(start)):]
		begins := len(line) >= len(header) && line[0] == header[0] && string(line[:len(header)]) == header
		if begins && (b.head.isOwn() || s.dropNonRecords(b.text, row, header)) {
			return
		}
	}
}

// checkedRows is how many rows dropWrong decodes at once. Decoding stops at a wrong row, and what it has done for later ones is lost.
const checkedRows = 64

// dropWrong removes the rows that can't be decoded, from a row on. It stops at one that is not quarantined, and describes it.
func (r *reader) dropWrong(b *block, from int) (*badRecord, error) {
	s, kept := r.blocks.scanner, from
	for from < s.rows {
		end := min(from+checkedRows, s.rows)
		_, wrong := r.records.batch(b.text, s, from, end, b.head.dirColumns)
		if wrong != nil {
			end = from + r.records.wrong.row
		}
		s.move(kept, from, end)
		if kept, from = kept+end-from, end; wrong == nil || s.dropNonRecords(b.text, from, b.head.header) {
			continue
		}
		if quarantined, err := r.blocks.quarantine(b, wrong, int(s.starts[from]), s.recordOf(b.text, from)); err != nil || !quarantined {
			return wrong, err
		}
		from++
	}
	s.rows = kept
	return nil, nil
}

// BytesRead returns the size of the records read so far, with their line ends.
func (r *reader) BytesRead() int64 { return r.blocks.bytes }

// Position returns the file and offset of a record of the last batch. In a compressed file, the offset is that in the
// text.
func (r *reader) Position(row int) string { return input.Position(r.Place(row)) }

// Place is like Position, but returns the file and the offset separately.
func (r *reader) Place(row int) (file string, offset int64) {
	return r.last.in.Path, r.last.start + int64(r.blocks.scanner.starts[row])
}

// Close waits for a read in progress.
func (r *reader) Close() (err error) {
	r.hold.Release()
	if r.err == nil && r.blocks.current != nil { // the task has stopped early, as under a Limit
		err = r.blocks.checkEscapes()
	}
	return errors.Join(err, r.blocks.close())
}
