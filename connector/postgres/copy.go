package postgres

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"golang.org/x/sync/errgroup"
)

// In the binary format of COPY, a row is the number of its values, followed by each value after its length.
const (
	copyHeader  = "PGCOPY\n\xff\r\n\x00" + "\x00\x00\x00\x00" + "\x00\x00\x00\x00" // signature, flags, length of extensions
	copyTrailer = "\xff\xff"
)

// copy stages records with a tag, and returns their number. The arguments record and records are those of sink.write.
func (s staging) copy(ctx context.Context, tx session, tag int64, columns []column, record any, records func(func() bool)) (rows int64, err error) {
	// pgx reads on a goroutine that may outlive its call, so the records are encoded on this one.
	r, w := io.Pipe()
	var sending errgroup.Group
	sending.Go(func() error {
		defer r.Close()
		_, err := tx.PgConn().CopyFrom(ctx, r, fmt.Sprintf("COPY %s (%s, %s) FROM STDIN (FORMAT binary)", s.name, tagColumn, commas(namesOf(columns), quote)))
		return err
	})
	defer func() { // also after a panic in a method of a record
		w.CloseWithError(err)
		if sent := sending.Wait(); sent != nil && (err == nil || errors.Is(err, io.ErrClosedPipe)) {
			err = sent
		}
	}()
	return encodeRows(w, tag, columns, record, records)
}

func encodeRows(w io.Writer, tag int64, columns []column, record any, records func(func() bool)) (rows int64, err error) {
	start := binary.BigEndian.AppendUint16(nil, uint16(1+len(columns)))
	start = binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint32(start, 8), uint64(tag))
	values, buffer := valuesOf(record, columns), append(make([]byte, 0, bufferBytes), copyHeader...)
	for range records {
		rows, buffer = rows+1, append(buffer, start...)
		for i := range columns {
			if buffer, err = columns[i].codec.write(buffer, values[i]); err != nil {
				return 0, columns[i].fail(err)
			}
		}
		if len(buffer) >= bufferBytes*7/8 { // so that it usually fits one message of pgx
			if _, err := w.Write(buffer); err != nil {
				return 0, err
			}
			buffer = buffer[:0]
		}
	}
	_, err = w.Write(append(buffer, copyTrailer...))
	return rows, err
}
