package table

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"slices"

	"golang.org/x/sync/errgroup"

	"fletch/internal/base/files/provider"
)

const (
	// maxVectorBytes is more than a bitmap of 2^32 rows takes, and maxVectorOffset more than a file has.
	maxVectorBytes  = 1 << 30
	maxVectorOffset = 1 << 50
	// A task makes maxVectorReads requests at once. One has all vectors that end within vectorSpanBytes of its beginning.
	maxVectorReads  = 16
	vectorSpanBytes = 256 << 10
)

// applyVectors reads the targets' deletion vectors.
func (r *reader) applyVectors(targets []*target) error {
	targets = slices.DeleteFunc(slices.Clone(targets), func(t *target) bool { return t.Vector == nil })
	var size int64
	for _, t := range targets {
		v := t.Vector
		if size += v.Length + int64(len(v.Inline)); v.Length < 0 || v.Length > maxVectorBytes || v.Offset < 0 || v.Offset > maxVectorOffset {
			return Errorf("%s: its deletion vector would have %d bytes at offset %d: the metadata is damaged", t.in.Path, v.Length, v.Offset)
		}
	}
	if err := r.reserve(int(size)); err != nil || len(targets) == 0 {
		return err
	}
	await, join := r.env.Start(func() ([]byte, error) {
		reads, ctx := errgroup.WithContext(r.env.Context)
		reads.SetLimit(maxVectorReads)
		for _, span := range spansOf(targets) {
			reads.Go(func() error { return r.applySpan(ctx, span) })
		}
		return nil, reads.Wait()
	})
	_, cancelled := await()
	_, err := join()
	r.read += size
	return cmp.Or(cancelled, err)
}

// vectorSpan is a part of a file that has the vectors of some targets. The span of inline vectors has no location.
type vectorSpan struct {
	location string
	from, to int64
	targets  []*target
}

func spansOf(targets []*target) (spans []*vectorSpan) {
	slices.SortFunc(targets, func(a, b *target) int {
		return cmp.Or(cmp.Compare(a.Vector.Location, b.Vector.Location), cmp.Compare(a.Vector.Offset, b.Vector.Offset))
	})
	var last *vectorSpan
	for _, t := range targets {
		v := t.Vector
		if last == nil || last.location != v.Location || v.Offset+v.Length-last.from > vectorSpanBytes {
			last = &vectorSpan{location: v.Location, from: v.Offset}
			spans = append(spans, last)
		}
		last.to, last.targets = max(last.to, v.Offset+v.Length), append(last.targets, t)
	}
	return spans
}

func (r *reader) applySpan(ctx context.Context, s *vectorSpan) (err error) {
	var stored []byte
	if r.env.Task.Alive(); s.location != "" {
		if stored, err = r.layout.Store.readRange(ctx, s.location, s.from, s.to-s.from); err != nil {
			return fmt.Errorf("%s: read its deletion vector: %w", s.targets[0].in.Path, err)
		}
	}
	for _, t := range s.targets {
		v, data := t.Vector, t.Vector.Inline
		if s.location != "" {
			data, err = unframe(stored[v.Offset-s.from:][:v.Length])
		}
		if err == nil {
			err = t.deleted.decode(data)
		}
		if rows := int64(t.deleted.GetCardinality()); err == nil && rows != v.Rows {
			err = fmt.Errorf("it has %d rows instead of %d", rows, v.Rows)
		}
		if err != nil {
			return Errorf("%s: its deletion vector in %s is damaged: %w", t.in.Path, cmp.Or(s.location, "the log"), err)
		}
	}
	return nil
}

// readRange returns some bytes of a file whose size is unknown.
func (s Store) readRange(ctx context.Context, location string, offset, length int64) (_ []byte, err error) {
	in, err := s.File(location, offset+length)
	if err != nil {
		return nil, err
	}
	in.Offset, in.Length, in.Blocks = offset, length, false
	f, err := provider.OpenRange(ctx, in)
	if err != nil {
		return nil, err
	}
	data := make([]byte, length)
	_, err = io.ReadFull(io.NewSectionReader(f, offset, length), data)
	return data, errors.Join(err, f.Close())
}

// unframe checks the length and the checksum around a stored vector.
func unframe(data []byte) ([]byte, error) {
	if len(data) < 8 || int64(binary.BigEndian.Uint32(data)) != int64(len(data)-8) {
		return nil, errors.New("its length is not the one in the metadata")
	}
	vector := data[4 : len(data)-4]
	if crc32.ChecksumIEEE(vector) != binary.BigEndian.Uint32(data[len(data)-4:]) {
		return nil, errors.New("its checksum is wrong")
	}
	return vector, nil
}
