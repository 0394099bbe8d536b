package replica

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"

	"google.golang.org/protobuf/proto"

	"fletch/internal/cluster/api"
)

// A snapshot is a header, records in frames, and an end mark. Each frame's checksum continues the one before. So a
// missing, repeated or misplaced frame is detected like damage.
const (
	snapshotMagic  = "FLETCHSN"
	snapshotHeader = len(snapshotMagic) + 4 // with the version
	frameHeader    = 8                      // length and checksum of a record
	maxRecordBytes = 64 << 20
)

// frameWriter writes a snapshot's records.
type frameWriter struct {
	to      *bufio.Writer
	sum     uint32
	records uint64
	bytes   int64
	buf     []byte
	err     error // the first error of add
}

func newFrameWriter(to io.Writer) (*frameWriter, error) {
	w := &frameWriter{to: bufio.NewWriterSize(to, 256<<10)}
	header := binary.LittleEndian.AppendUint32([]byte(snapshotMagic), format)
	_, err := w.to.Write(header)
	w.sum, w.bytes = crc32.Checksum(header, castagnoli), int64(len(header))
	return w, err
}

func (w *frameWriter) write(r *api.SnapshotRecord) error {
	// Masters with the same state write the same bytes, which takes an order for the counters in maps.
	frame, err := proto.MarshalOptions{Deterministic: true}.MarshalAppend(append(w.buf[:0], make([]byte, frameHeader)...), r)
	if err != nil {
		return fmt.Errorf("encode a record: %w", err)
	}
	w.buf = frame
	length := len(frame) - frameHeader
	if length > maxRecordBytes {
		return fmt.Errorf("a record of %d bytes: the limit is %d", length, maxRecordBytes)
	}
	binary.LittleEndian.PutUint32(frame, uint32(length))
	w.sum = crc32.Update(w.sum, castagnoli, frame[:4])
	w.sum = crc32.Update(w.sum, castagnoli, frame[frameHeader:])
	binary.LittleEndian.PutUint32(frame[4:], w.sum)
	w.records++
	w.bytes += int64(len(frame))
	_, err = w.to.Write(frame)
	return err
}

// add writes a record, unless an earlier one has failed. end returns the error.
func (w *frameWriter) add(r *api.SnapshotRecord) {
	if w.err == nil {
		w.err = w.write(r)
	}
}

// end writes the end mark.
func (w *frameWriter) end() error {
	mark := &api.SnapshotRecord{Record: &api.SnapshotRecord_End_{End: &api.SnapshotRecord_End{Records: w.records}}}
	if w.add(mark); w.err != nil {
		return w.err
	}
	return w.to.Flush()
}

// frameReader reads what a frameWriter has written.
type frameReader struct {
	from    *bufio.Reader
	format  uint32
	sum     uint32
	records uint64
	bytes   int64
	payload bytes.Buffer // of the latest record
}

func newFrameReader(from io.Reader) (*frameReader, error) {
	r := &frameReader{from: bufio.NewReaderSize(from, 256<<10)}
	header := make([]byte, snapshotHeader)
	if _, err := io.ReadFull(r.from, header); err != nil {
		return nil, truncated(err)
	}
	if string(header[:len(snapshotMagic)]) != snapshotMagic {
		return nil, fmt.Errorf("it does not start like a snapshot: %w", errDamaged)
	}
	r.format = binary.LittleEndian.Uint32(header[len(snapshotMagic):])
	if r.format != format && r.format != oldFormat {
		return nil, versionError(int(r.format))
	}
	r.sum, r.bytes = crc32.Checksum(header, castagnoli), int64(len(header))
	return r, nil
}

// next returns the next record, or nil after the last one. Only then is the snapshot known to be complete.
func (r *frameReader) next() (*api.SnapshotRecord, error) {
	var header [frameHeader]byte
	if _, err := io.ReadFull(r.from, header[:]); err != nil {
		return nil, truncated(err)
	}
	length := binary.LittleEndian.Uint32(header[:])
	if length > maxRecordBytes {
		return nil, errDamaged
	}
	r.payload.Reset() // it grows as bytes arrive, so a damaged length costs no memory
	if _, err := io.CopyN(&r.payload, r.from, int64(length)); err != nil {
		return nil, truncated(err)
	}
	payload := r.payload.Bytes()
	r.sum = crc32.Update(r.sum, castagnoli, header[:4])
	r.sum = crc32.Update(r.sum, castagnoli, payload)
	if r.sum != binary.LittleEndian.Uint32(header[4:]) {
		return nil, errDamaged
	}
	record := new(api.SnapshotRecord)
	if err := proto.Unmarshal(payload, record); err != nil {
		return nil, fmt.Errorf("decode a record: %w", err)
	}
	r.bytes += int64(len(header) + len(payload))
	if end := record.GetEnd(); end != nil {
		return nil, r.checkEnd(end)
	}
	r.records++
	return record, nil
}

func (r *frameReader) checkEnd(end *api.SnapshotRecord_End) error {
	if end.GetRecords() != r.records {
		return fmt.Errorf("it has only %d of %d records: %w", r.records, end.GetRecords(), errDamaged)
	}
	if _, err := r.from.ReadByte(); !errors.Is(err, io.EOF) {
		return errors.Join(fmt.Errorf("it has data after its end mark: %w", errDamaged), err)
	}
	return nil
}

func truncated(err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return fmt.Errorf("it is cut off: %w", errDamaged)
	}
	return err
}
