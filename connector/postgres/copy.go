package postgres

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"reflect"
	"strings"

	"golang.org/x/sync/errgroup"

	"fletch/connector"
)

// In the binary format of COPY, a row is the number of its values, followed by each value after its length.
const (
	copyHeader  = "PGCOPY\n\xff\r\n\x00" + "\x00\x00\x00\x00" + "\x00\x00\x00\x00" // signature, flags, length of extensions
	copyTrailer = "\xff\xff"

	packBytes = 256 << 10 // of the records in a row of a packed table
)

// copy stages records with a tag, and returns their number. The arguments record and records are those of sink.write.
func (s staging) copy(ctx context.Context, tx session, tag int64, columns []column, record any, records func(func() bool)) (rows int64, err error) {
	// pgx reads on a goroutine that may outlive its call, so the records are encoded on this one.
	r, w := io.Pipe()
	var sending errgroup.Group
	sending.Go(func() error {
		defer r.Close()
		_, err := tx.PgConn().CopyFrom(ctx, r, "COPY "+s.name+" FROM STDIN (FORMAT binary)")
		return err
	})
	defer func() { // also after a panic in a method of a record
		w.CloseWithError(err)
		if sent := sending.Wait(); sent != nil && (err == nil || errors.Is(err, io.ErrClosedPipe)) {
			err = sent
		}
		if strings.HasPrefix(code(err), classData) {
			err = fmt.Errorf("%w: %w", connector.ErrBadRecord, err)
		}
	}()
	e := encoder{w: w, packed: s.packed, tag: tag, columns: columns, pending: make([][]byte, len(columns)), out: []byte(copyHeader)}
	values := valuesOf(record, columns)
	for range records {
		if err := e.add(values); err != nil {
			return 0, refuse("%w: %.200s: %w", connector.ErrBadRecord, recordText(record), err)
		}
		if err := e.send(); err != nil {
			return 0, err
		}
		rows++
	}
	return rows, e.close()
}

// recordText returns a record as JSON, if it has any.
func recordText(record any) []byte {
	text, err := json.Marshal(record)
	if err != nil {
		return fmt.Appendf(nil, "%+v", record)
	}
	return text
}

// encoder writes the rows of a staging table.
type encoder struct {
	w       io.Writer
	packed  bool
	tag     int64
	columns []column // in the table's order
	pending [][]byte // for each column, its values in the next row, each after its length
	records int      // in the next row
	out     []byte   // complete rows
}

func (e *encoder) add(values []reflect.Value) (err error) {
	size := 0
	for i := range e.columns {
		if e.pending[i], err = e.columns[i].write(e.pending[i], values[i]); err != nil {
			return err
		}
		size += len(e.pending[i])
	}
	if e.records++; !e.packed || size >= packBytes {
		e.endRow()
	}
	return nil
}

// send writes the complete rows if there are enough.
func (e *encoder) send() (err error) {
	if len(e.out) >= bufferBytes {
		_, err = e.w.Write(e.out)
		e.out = e.out[:0]
	}
	return err
}

func (e *encoder) endRow() {
	be, width := binary.BigEndian, 1+len(e.columns)
	if e.packed {
		width++
	}
	out := be.AppendUint64(be.AppendUint32(be.AppendUint16(e.out, uint16(width)), 8), uint64(e.tag))
	if e.packed {
		out = be.AppendUint32(be.AppendUint32(out, 4), uint32(e.records))
	}
	for i, values := range e.pending {
		if e.packed {
			out = appendArrayHeader(be.AppendUint32(out, uint32(arrayHeaderBytes+len(values))), e.columns[i].typ.stagedOID(), e.records)
		}
		out, e.pending[i] = append(out, values...), values[:0]
	}
	e.out, e.records = out, 0
}

func (e *encoder) close() error {
	if e.records > 0 {
		e.endRow()
	}
	_, err := e.w.Write(append(e.out, copyTrailer...))
	return err
}
