package arrowio

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/apache/arrow/go/v15/arrow"

	"fletch/engine/exec"
	"fletch/fault"
	"fletch/format/internal/arrowconv"
	"fletch/format/internal/dirs"
	"fletch/internal/base/data/arrowmeta"
	"fletch/internal/base/files/content"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/plan"
)

// file reads one range of a file. Only one goroutine may use it at a time.
type file struct {
	ctx    context.Context
	in     plan.FileRange
	schema *arrow.Schema // of the records
	sample *sampler

	loader
	opened     provider.File // nil before the first read
	begun      bool
	footer     *footer       // nil: the file is a stream
	stored     *arrow.Schema // of the records, without the columns from directory names
	dirColumns *dirs.Columns // nil if there are none
	mismatch   error         // why the columns do not fit the records, which matters only if the file has rows

	index int   // of the next batch
	at    int64 // where a stream's next message is
	rows  int64 // before the next batch; unknownRows if batches were skipped

	ahead *lookahead // nil unless the file is remote
}

const unknownRows = -1

// result is what a read has found: a batch, or none at the end of the file.
type result struct {
	rec     arrow.Record
	badRows []arrowconv.BadRow
	chosen  chosen // what belongs to the sample
	index   int    // of the batch in the file
	first   int64  // the number of its first row in the file, or unknownRows
	bytes   int64  // that were read
}

// notArrow says what a file is that is no Arrow file, or none that Fletch can read.
type notArrow string

func (e notArrow) Error() string { return string(e) }

// next returns the next batch of the range.
func (f *file) next() (found result, err error) {
	if f.storedFile == nil {
		if f.opened, err = provider.OpenRange(f.ctx, f.in); err != nil {
			return result{}, err
		}
		f.storedFile = &storedFile{ReaderAt: f.opened, size: f.in.Size, alloc: &f.mem}
	}
	f.mem.begin()
	before := f.read
	err = catchPanic(func() (err error) {
		if !f.begun {
			if err := f.begin(); err != nil {
				return err
			}
			f.begun = true
		}
		found, err = f.batch()
		return err
	})
	switch {
	case f.mem.missing > 0:
		return result{}, f.mem.hold.Shortage(f.mem.missing, f.in.Path+": to read a record batch")
	case f.err != nil:
		return result{}, fmt.Errorf("%s: %w", f.in.Path, f.err)
	case err != nil && err != io.EOF: //nolint:errorlint // a wrapped io.EOF is damage
		return result{}, f.explain(err)
	}
	found.bytes = f.read - before
	return found, nil
}

// begin reads what comes before the batches.
func (f *file) begin() error {
	head, err := f.bytes(0, min(f.size, content.HeadBytes))
	if err != nil {
		return err
	}
	f.dictionaries, f.mem.kept = map[int64]*dictionary{}, 0
	switch {
	case bytes.HasPrefix(head, []byte(magic)):
		if f.footer, err = f.readFooter(); err != nil {
			return err
		}
		f.columns = f.footer.schema
	case bytes.HasPrefix(head, []byte(continuation)):
		m, err := f.expect(0, arrowmeta.OfSchema)
		if err != nil {
			return err
		}
		f.columns, f.at = (&schemaReader{version: m.Version}).read(m.Header), m.end
	case bytes.HasPrefix([]byte(magic), bytes.TrimRight(head, "\x00")), bytes.HasPrefix([]byte(continuation), head):
		return errIncomplete
	default:
		if err := content.PointerError(f.in.Path, head); err != nil {
			return fault.WithClass(fault.Permanent, err)
		}
		return notArrow(whatIs(head))
	}
	f.mismatch = f.match()
	f.mem.keep()
	if f.footer == nil {
		return nil
	}
	for _, b := range f.footer.dictionaries {
		m, err := f.expect(b.at, arrowmeta.OfDictionary)
		if err == nil {
			err = f.addDictionary(m, true)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// whatIs says what a file is that has no batches.
func whatIs(head []byte) string {
	if bytes.HasPrefix(head, []byte("FEA1")) {
		return "is a Feather file of version 1: write it again with version 2"
	}
	if content.CompressionOf(head) != content.Uncompressed {
		return "is compressed as a whole: decompress it; buffers within an Arrow file may be compressed with lz4 or zstd"
	}
	if is := content.NotText(head); is != "" {
		return "is " + is
	}
	return "is neither an Arrow file nor an Arrow stream"
}

// match finds the columns of the records in the file, or in the names of its directories.
func (f *file) match() (err error) {
	f.dirColumns, err = dirs.For(f.in.Path, f.schema, func(column string) bool { return arrowconv.Has(f.columns.names, column) })
	if err != nil {
		return err
	}
	if f.stored = f.schema; f.dirColumns != nil {
		f.stored = f.dirColumns.Files
	}
	return f.choose(f.columns.names, f.stored)
}

// batch returns the next batch that has rows for the task, or io.EOF.
func (f *file) batch() (result, error) {
	for {
		if f.prefetch(); f.err != nil {
			return result{}, f.err
		}
		m, c, err := f.find()
		if err != nil {
			return result{}, err
		}
		found := result{index: f.index, first: f.rows, chosen: c}
		n := m.Header.GetInt64Slot(arrowmeta.SlotBatchRows, 0)
		if n > 0 && !c.isNothing() {
			if found.rec, found.badRows, err = f.records(m, int(n)); err != nil {
				return result{}, err
			}
		}
		f.sample.advance(c)
		f.index, f.at = f.index+1, m.end
		if f.rows != unknownRows {
			f.rows += n
		}
		if found.rec != nil {
			return found, nil
		}
	}
}

// find returns the next batch of the range. It skips those that the task does not need.
func (f *file) find() (*message, chosen, error) {
	if f.footer == nil {
		return f.findInStream()
	}
	for ; f.index < len(f.footer.batches); f.index++ {
		b := f.footer.batches[f.index]
		if b.within(f.in) {
			c := f.sample.choose(b.size)
			if !c.isNothing() {
				m, err := f.expect(b.at, arrowmeta.OfBatch)
				return m, c, err
			}
			f.sample.advance(c)
		}
		f.rows = unknownRows
	}
	return nil, chosen{}, io.EOF
}

func (f *file) findInStream() (*message, chosen, error) {
	for {
		if f.in.Offset > 0 || f.in.Length == 0 {
			return nil, chosen{}, io.EOF // a stream belongs to the range with its beginning
		}
		m, err := f.message(f.at)
		switch {
		case err != nil:
			return nil, chosen{}, err
		case m.Kind == arrowmeta.OfBatch:
			return m, f.sample.choose(m.end - f.at), nil
		case m.Kind != arrowmeta.OfDictionary:
			return nil, chosen{}, fmt.Errorf("it has a message of the kind %d", m.Kind)
		}
		if err := f.addDictionary(m, false); err != nil {
			return nil, chosen{}, err
		}
		f.at = m.end
	}
}

// records returns the records of a batch with n rows.
func (f *file) records(m *message, n int) (arrow.Record, []arrowconv.BadRow, error) {
	if f.mismatch != nil {
		return nil, nil, f.mismatch
	}
	columns, err := f.arrays(m, m.Header, f.columns.columns, f.places)
	if err != nil {
		return nil, nil, err
	}
	rec, badRows, err := arrowconv.Record(columns, n, f.stored, &f.mem)
	if err != nil {
		return nil, nil, err
	}
	if f.dirColumns != nil {
		rec = f.dirColumns.Complete(rec)
	}
	return rec, badRows, nil
}

// explain says what is wrong with the file.
func (f *file) explain(err error) error {
	if fault.ClassOf(err) != fault.Retryable { // it names the file already
		return err
	}
	if _, ok := errors.AsType[*arrowconv.Error](err); ok {
		return fault.WithClass(fault.User, fmt.Errorf("%s: %w", f.in.Path, err))
	}
	if _, ok := errors.AsType[notArrow](err); ok {
		return fault.WithClass(fault.Permanent, fmt.Errorf("%s %w", f.in.Path, err))
	}
	where := ""
	if f.begun {
		where = fmt.Sprintf(", record batch %d", f.index+1)
	}
	damage := &exec.Damage{File: f.in.Path, AllRanges: !f.begun || f.footer == nil}
	damage.Err = fmt.Errorf("%s%s: the file is damaged or truncated: write it again (%w)", f.in.Path, where, err)
	if f.index > 0 {
		damage.Offset, damage.Stored = f.at, f.at
	}
	return fault.WithClass(fault.User, damage)
}

// close releases everything that is open. It must not be called while next runs.
func (f *file) close() error {
	f.mem.hold.Release()
	if f.storedFile == nil {
		return nil
	}
	return f.opened.Close()
}
