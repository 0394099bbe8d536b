package arrowio

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/apache/arrow/go/v15/arrow/memory"
	flatbuffers "github.com/google/flatbuffers/go"

	"fletch/internal/base/data/arrowmeta"
	"fletch/internal/base/files/provider"
	"fletch/internal/base/plan"
)

// storedFile is an open file. Lengths that the file names are compared with its size before anything of that length is allocated.
type storedFile struct {
	io.ReaderAt
	size  int64 // when it was listed
	alloc memory.Allocator
	read  int64 // bytes so far
	err   error // why the file could not be read, whatever its content
}

var errIncomplete = fmt.Errorf("a part of it is missing%.0w", io.ErrUnexpectedEOF)

// bytes returns a part of the file.
func (s *storedFile) bytes(at, n int64) ([]byte, error) {
	if at < 0 || n < 0 || at > s.size || n > s.size-at {
		return nil, errIncomplete
	}
	out := s.alloc.Allocate(int(n))
	got, err := s.ReadAt(out, at)
	s.read += int64(got)
	if int64(got) == n {
		return out, nil
	}
	if !errors.Is(err, io.EOF) {
		s.err = err
	}
	return nil, errIncomplete
}

const (
	magic = "ARROW1" // at both ends of a file
	// continuation begins each message.
	continuation = "\xff\xff\xff\xff"
	// maxMetadataBytes limits the description of a batch or of a file. That of 10,000 columns has about 1 MiB.
	maxMetadataBytes = 64 << 20
)

// message is a message of a file or a stream, without its body.
type message struct {
	arrowmeta.Message
	body int64 // where it begins
	end  int64 // of the body, where the next message begins
}

// message reads the message at an offset. It returns io.EOF at the end of a stream.
func (s *storedFile) message(at int64) (*message, error) {
	const headBytes = 8
	if at == s.size {
		return nil, io.EOF // a stream may end without a mark
	}
	head, err := s.bytes(at, headBytes)
	if err != nil {
		return nil, err
	}
	n := int64(binary.LittleEndian.Uint32(head[4:]))
	switch {
	case string(head[:4]) != continuation:
		return nil, errors.New("a message does not begin where it should")
	case n == 0:
		return nil, io.EOF
	case n > maxMetadataBytes:
		return nil, fmt.Errorf("the description of a batch has %d bytes", n)
	}
	meta, err := s.bytes(at+headBytes, n)
	if err != nil {
		return nil, err
	}
	m := &message{Message: arrowmeta.ParseMessage(meta), body: at + headBytes + n}
	if m.BodyBytes < 0 || m.BodyBytes > s.size-m.body {
		return nil, errIncomplete
	}
	m.end = m.body + m.BodyBytes
	return m, nil
}

// expect reads a message that must be there.
func (s *storedFile) expect(at int64, kind byte) (*message, error) {
	m, err := s.message(at)
	switch {
	case err == io.EOF: //nolint:errorlint // message does not wrap it
		return nil, errIncomplete
	case err == nil && m.Kind != kind:
		return nil, fmt.Errorf("a message is of the kind %d instead of %d", m.Kind, kind)
	}
	return m, err
}

// block is where a file has a message.
type block struct {
	at, size int64
	head     int64 // the size without the body
}

// footer is what the end of a file says.
type footer struct {
	schema                *schema
	dictionaries, batches []block
}

func (s *storedFile) readFooter() (*footer, error) {
	const tailBytes = int64(4 + len(magic)) // the size of the footer, and the magic number again
	tail, err := s.bytes(s.size-tailBytes, tailBytes)
	if err != nil || string(tail[4:]) != magic {
		return nil, errors.New("its end is missing")
	}
	size := int64(binary.LittleEndian.Uint32(tail))
	if size > maxMetadataBytes {
		return nil, fmt.Errorf("the footer has %d bytes", size)
	}
	data, err := s.bytes(s.size-tailBytes-size, size)
	if err != nil {
		return nil, err
	}
	t := arrowmeta.Root(data)
	r := &schemaReader{version: t.GetInt16Slot(slotFooterVersion, 0)}
	return &footer{
		schema:       r.read(arrowmeta.MustTable(t, slotFooterSchema)),
		dictionaries: blocks(t, slotFooterDictionaries),
		batches:      blocks(t, slotFooterBatches),
	}, nil
}

// within reports whether a batch belongs to a range of its file: the one that has the byte in its middle. Ranges that cover the file contain each
// batch exactly once, even if the footer is wrong.
func (b block) within(in plan.FileRange) bool {
	middle := min(max(b.at+b.size/2, 0), in.Size-1)
	return in.Offset <= middle && middle < in.Offset+in.Length
}

func blocks(t flatbuffers.Table, slot flatbuffers.VOffsetT) []block {
	const blockBytes = 24 // the offset, the size of the metadata in 8 bytes, and that of the body
	all := arrowmeta.Vector(t, slot, blockBytes)
	out := make([]block, len(all)/blockBytes)
	for i := range out {
		b := all[i*blockBytes:]
		head := int64(binary.LittleEndian.Uint32(b[8:]))
		out[i] = block{int64(binary.LittleEndian.Uint64(b)), head + int64(binary.LittleEndian.Uint64(b[16:])), head}
	}
	return out
}

// rowsBefore counts the rows of a file before a batch. The footer has no row counts, so the beginning of each batch has to be read.
func rowsBefore(ctx context.Context, in plan.FileRange, index int) (rows int64, err error) {
	opened, err := provider.OpenRange(ctx, in)
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, opened.Close()) }()
	return rows, catchPanic(func() error {
		s := &storedFile{ReaderAt: opened, size: in.Size, alloc: memory.DefaultAllocator}
		f, err := s.readFooter()
		if err != nil {
			return err
		}
		for _, b := range f.batches[:index] {
			m, err := s.expect(b.at, arrowmeta.OfBatch)
			if err != nil {
				return err
			}
			rows += m.Header.GetInt64Slot(arrowmeta.SlotBatchRows, 0)
		}
		return ctx.Err()
	})
}
